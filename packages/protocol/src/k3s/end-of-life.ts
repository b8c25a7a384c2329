import type { Time } from '../ids.ts'
import { parseK3sVersion } from './version.ts'

/**
 * Kubernetes 1.30 reached end of life on 2025-06-28, and each later minor version follows four months after
 * the previous one.
 */
const FIRST_KNOWN_EOL = { minor: 30, year: 2025, month: 5, day: 28 } as const
const MONTHS_BETWEEN_RELEASES = 4

/**
 * Estimates the end-of-life date of a k3s minor version, to within a day or two. Returns null for versions
 * before 1.30, which are all past it.
 */
export const endOfLifeOf = (version: string): Time | null => {
  const [major, minor] = parseK3sVersion(version)
  if (major !== 1 || minor < FIRST_KNOWN_EOL.minor) return null
  return Date.UTC(
    FIRST_KNOWN_EOL.year,
    FIRST_KNOWN_EOL.month + (minor - FIRST_KNOWN_EOL.minor) * MONTHS_BETWEEN_RELEASES,
    FIRST_KNOWN_EOL.day,
  )
}
