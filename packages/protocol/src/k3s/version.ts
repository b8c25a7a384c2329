import * as z from 'zod'
import type { Time } from '../base/ids.ts'

const TAG_PATTERN = /^v(\d{1,3})\.(\d{1,3})\.(\d{1,3})\+k3s(\d{1,3})$/

/** A k3s release tag such as v1.36.2+k3s1; `latest`, channels and tags without the k3s suffix are refused. */
export const K3sVersionSchema = z
  .string()
  .regex(TAG_PATTERN, 'must be a complete release tag such as v1.36.2+k3s1')

/** Parses v1.36.2+k3s1 into [1, 36, 2, 1]. Returns [0, 0, 0, 0] for an invalid tag. */
export const parseK3sVersion = (version: string): readonly [number, number, number, number] => {
  const found = TAG_PATTERN.exec(version)
  if (found === null) return [0, 0, 0, 0]
  const [, a, b, c, d] = found.map(Number)
  return [a ?? 0, b ?? 0, c ?? 0, d ?? 0]
}

export const compareK3sVersions = (a: string, b: string): number => {
  if (a === b) return 0
  const right = parseK3sVersion(b)
  for (const [index, part] of parseK3sVersion(a).entries()) {
    const difference = part - (right[index] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}

/**
 * The newest k3s minor version that Drover has run, and the default of `drover up`. The option tables were
 * checked against it.
 */
export const NEWEST_KNOWN_K3S_MINOR = 'v1.37'

export const isNewerThanKnown = (version: string): boolean =>
  parseK3sVersion(version)[1] > parseK3sVersion(`${NEWEST_KNOWN_K3S_MINOR}.0+k3s0`)[1]

/** The last k3s release before those with etcd 3.6, whose data an older etcd can't use. */
export const LAST_K3S_WITH_ETCD_3_5 = 'v1.33.10+k3s1'

const hasEtcd36 = (version: string): boolean => compareK3sVersions(version, LAST_K3S_WITH_ETCD_3_5) > 0

/**
 * True if k3s can be downgraded without a restore: within a minor version and, on etcd, without crossing from
 * etcd 3.6 to 3.5.
 */
export const canDowngradeInPlace = (
  { from, to }: { readonly from: string; readonly to: string },
  isOnEtcd: boolean,
): boolean => {
  const [major, minor] = parseK3sVersion(from)
  const [majorBefore, minorBefore] = parseK3sVersion(to)
  const isSameLine = major === majorBefore && minor === minorBefore
  return isSameLine && !(isOnEtcd && hasEtcd36(from) !== hasEtcd36(to))
}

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

/** The base URL of upstream k3s releases. Files are at `<base>/<version>/<file>`. */
export const K3S_RELEASES_URL = 'https://github.com/k3s-io/k3s/releases/download'

/** Returns the file name of the k3s binary in a release. */
export const k3sBinaryAssetName = (arch: 'amd64' | 'arm64'): string =>
  arch === 'arm64' ? 'k3s-arm64' : 'k3s'

export const k3sReleaseUrl = (base: string, version: string, file: string): string =>
  `${base.replace(/\/+$/, '')}/${version.replaceAll('+', '%2B')}/${file}`
