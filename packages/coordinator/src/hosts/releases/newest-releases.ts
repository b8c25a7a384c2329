import type { Context } from '../../fleet/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ReleaseChannels } from '../../system/releases/release-channels.ts'

const HOUR_MS = 3_600_000

/** Returns a release's minor version in the form that channels use, such as `v1.36`. */
export const minorVersionOf = (version: string): string => version.split('.', 2).join('.')

/** The newest known k3s release for each minor version. */
export type NewestByMinorVersion = ReadonlyMap<string, string | null>

type CacheEntry = { readonly at: number; readonly version: string }

/** Caches the newest release of each minor version for an hour. */
const cacheOf = memoizeByIdentity((_channels: ReleaseChannels) => new Map<string, CacheEntry>())

/**
 * Looks up the newest release of each minor version that clusters run, or null if the lookup fails. Clusters
 * whose origin isn't `release` are skipped, because their coordinator may have no Internet access.
 */
export const fetchNewestReleases = async ({
  state,
  channels,
  now,
}: Pick<Context, 'state' | 'channels' | 'now'>): Promise<NewestByMinorVersion> => {
  const cache = cacheOf(channels)
  const read = async (minor: string): Promise<string | null> => {
    const cached = cache.get(minor)
    if (cached !== undefined && now() - cached.at < HOUR_MS) return cached.version
    const { version } = await channels.read(minor)
    if (version !== null) cache.set(minor, { at: now(), version })
    return version
  }
  const minors = [...state.clusters.values()].flatMap(({ spec }) =>
    spec.k3s.origin === 'release' ? [minorVersionOf(spec.k3s.version)] : [],
  )
  return new Map(
    await Promise.all([...new Set(minors)].map(async (minor) => [minor, await read(minor)] as const)),
  )
}
