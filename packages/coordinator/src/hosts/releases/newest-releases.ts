import { type ClusterSpec, compareK3sVersions, HOUR_MS, parseK3sVersion } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import type { Context } from '../../fleet/context.ts'
import { minorVersionOf } from './patch-releases.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ReleaseChannels } from '../../system/releases/release-channels.ts'
import { readArtifacts } from '../../store/artifacts.ts'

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

/**
 * Lists the newer releases that a cluster can install in one step, which excludes skipping a minor version.
 * Only a cluster whose origin is `release` causes a lookup upstream.
 */
export const findUpgradeChoices = async (
  { db, channels }: Pick<Context, 'db' | 'channels'>,
  { version: current, origin }: ClusterSpec['k3s'],
): Promise<RouteResponse<'spec.upgrades'>> => {
  const [major, minor] = parseK3sVersion(current)
  const minors = [minor, minor + 1].map((one) => `v${String(major)}.${String(one)}`)
  const lookups = origin === 'release' ? await Promise.all(minors.map((one) => channels.read(one))) : []
  const cached = origin === 'file' ? [] : (await readArtifacts(db)).filter(({ kind }) => kind === 'k3s')
  const versions = [...new Set([...lookups, ...cached].flatMap(({ version }) => version ?? []))]
    .filter((version) => minors.includes(minorVersionOf(version)) && compareK3sVersions(version, current) > 0)
    .toSorted(compareK3sVersions)
  // The next minor version may not exist yet, so only a failure for the current one counts.
  const [own] = lookups
  return { versions, origin, failure: own?.version === null ? `${own.url}: ${own.failure}` : null }
}
