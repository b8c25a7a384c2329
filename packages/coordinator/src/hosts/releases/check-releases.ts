import { isDeepStrictEqual } from 'node:util'
import { type ClusterSpec, compareK3sVersions, createMessage, type Time } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { minorVersionOf, offerKeyOf, patchReleasesOf } from './patch-releases.ts'
import type { Task } from '../../fleet/task.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import type { ReleaseOffer } from '../../store/setting-values.ts'

type Deps = CommitDeps & Pick<Context, 'channels' | 'withLock'>
type Source = ClusterSpec['k3s']
type Answer = { readonly version: string | null } | { readonly url: string; readonly why: string }

const CHANNEL_INTERVAL_MS = 900_000

/** Names where a cluster's patch releases come from. */
export const describeReleaseSource = ({ origin, version }: Source): string =>
  origin === 'release' ? `the channel ${minorVersionOf(version)}` : "the coordinator's cache"

/** A cluster whose origin is the cache asks no channel, because its coordinator may have no Internet access. */
const lookUp = async ({ db, channels }: Deps, { origin, version }: Source): Promise<Answer> => {
  const minor = minorVersionOf(version)
  if (origin !== 'release') {
    const cached = (await readArtifacts(db)).flatMap((one) =>
      one.kind === 'k3s' && minorVersionOf(one.version) === minor ? [one.version] : [],
    )
    return { version: cached.toSorted(compareK3sVersions).at(-1) ?? null }
  }
  const found = await channels.read(minor)
  if (found.version === null) return { url: found.url, why: found.failure }
  return minorVersionOf(found.version) === minor
    ? { version: found.version }
    : { url: found.url, why: `it named ${found.version}, a release of another minor version` }
}

/**
 * A different release replaces the offered release and restarts the waiting period, so that a withdrawn
 * release isn't installed.
 */
const nextOffer = ({ release, failure }: ReleaseOffer, answer: Answer, now: Time): ReleaseOffer => {
  if ('why' in answer) return { release, failure: { ...answer, since: failure?.since ?? now } }
  const { version } = answer
  if (version === null) return { release: null, failure: null }
  return { release: version === release?.version ? release : { version, since: now }, failure: null }
}

const record = async (context: Deps, source: Source, answer: Answer): Promise<void> => {
  const { offers, checkedAt } = patchReleasesOf(context.state)
  const key = offerKeyOf(source)
  const at = context.now()
  const before = offers.get(key) ?? { release: null, failure: null }
  const offer = nextOffer(before, answer, at)
  if (!offers.has(key) || !isDeepStrictEqual(offer, before)) {
    const seen = offer.release === null || offer.release === before.release ? [] : [offer.release.version]
    await commit(context, {
      settings: [{ key: 'k3s-releases', value: { ...Object.fromEntries(offers), [key]: offer } }],
      events: seen.map((version) => ({
        at,
        said: createMessage('patch.seen', { source: describeReleaseSource(source), version }),
      })),
    })
    offers.set(key, offer)
  }
  checkedAt.set(key, at)
}

const checkReleases = async (context: Deps): Promise<void> => {
  const { clusters } = context.state
  const patchReleases = patchReleasesOf(context.state)
  const followers = [...clusters.values()].filter(({ spec }) => wantsAutoPatch(spec))
  const sources = new Map(followers.map(({ spec: { k3s } }) => [offerKeyOf(k3s), k3s]))
  for (const key of patchReleases.checkedAt.keys()) if (!sources.has(key)) patchReleases.checkedAt.delete(key)
  for (const [key, source] of sources) {
    const age = context.now() - (patchReleases.checkedAt.get(key) ?? -Infinity)
    if (source.origin === 'release' && age < CHANNEL_INTERVAL_MS) continue
    const answer = await lookUp(context, source)
    await context.withLock(() => record(context, source, answer))
  }
}

/** Looks up the newest release once for each minor version that clusters follow. */
export const CHECK_RELEASES_TASK: Task = {
  name: 'check-releases',
  summary: 'Looks for patch releases of k3s, where a spec has upgrade.autoPatch',
  everyMs: 10_000,
  atStart: true,
  run: checkReleases,
}
