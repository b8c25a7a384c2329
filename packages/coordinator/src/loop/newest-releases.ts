import type { Context } from '../context.ts'
import { onceFor } from '../once-for.ts'
import type { ReleaseChannels } from './release-channels.ts'

const HOUR = 3_600_000

/** Returns a release's minor version in the form that channels use, such as `v1.36`. */
export const lineOf = (version: string): string => version.split('.', 2).join('.')

/** The newest known k3s release for each minor version. */
export type NewestOf = ReadonlyMap<string, string | null>

type Answer = { readonly at: number; readonly version: string }

/** Caches the newest release of each minor version for an hour. */
const answersOf = onceFor((_channels: ReleaseChannels) => new Map<string, Answer>())

/**
 * Looks up the newest release of each minor version that clusters run, or null if the lookup fails. Clusters
 * whose origin isn't `release` are skipped, because their coordinator may have no Internet access.
 */
export const newestReleases = async ({ world, channels, now }: Context): Promise<NewestOf> => {
  const known = answersOf(channels)
  const read = async (line: string): Promise<string | null> => {
    const before = known.get(line)
    if (before !== undefined && now() - before.at < HOUR) return before.version
    const { version } = await channels.read(line)
    if (version !== null) known.set(line, { at: now(), version })
    return version
  }
  const lines = [...world.clusters.values()].flatMap(({ spec }) =>
    spec.k3s.origin === 'release' ? [lineOf(spec.k3s.version)] : [],
  )
  return new Map(
    await Promise.all([...new Set(lines)].map(async (line) => [line, await read(line)] as const)),
  )
}
