import type { Time } from '../ids.ts'
import { versionParts } from './version.ts'

/**
 * Kubernetes 1.30 reached end of life on 2025-06-28, and each later minor version follows four months after
 * the previous one.
 */
const FIRST = { minor: 30, year: 2025, month: 5, day: 28 } as const
const MONTHS = 4

/**
 * Estimates the end-of-life date of a k3s minor version, to within a day or two. Returns null for versions
 * before 1.30, which are all past it.
 */
export const lineEnd = (version: string): Time | null => {
  const [major, minor] = versionParts(version)
  if (major !== 1 || minor < FIRST.minor) return null
  return Date.UTC(FIRST.year, FIRST.month + (minor - FIRST.minor) * MONTHS, FIRST.day)
}
