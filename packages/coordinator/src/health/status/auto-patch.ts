import {
  compareK3sVersions,
  createMessage,
  type Finding,
  type Message,
  MINUTE_MS,
  type Time,
} from '@drover/protocol'
import { autoPatchDelayMs, type AutoPatchStatus } from '@drover/protocol/maintenance'
import { formatWindowTime, nextOpening } from '../../core/planner/upgrade/maintenance-window.ts'
import { isAutoPatchRun } from '../../core/run/purpose.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import { validCacheEntry } from '../../system/cache-entry.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findPatchHold } from '../../clusters/auto-patch/release-holds.ts'
import {
  isReleaseSkipped,
  minorVersionOf,
  offerKeyOf,
  type PatchSchedule,
  patchReleasesOf,
} from '../../hosts/releases/patch-releases.ts'
import { findPatchRollout } from '../../clusters/auto-patch/release-rollouts.ts'
import { MIN_REPORTED_FAILURE_MS } from '../../fleet/state/tasks.ts'
import { describeReleaseSource } from '../../hosts/releases/check-releases.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { ReleaseOffer } from '../../store/setting-values.ts'

type Release = NonNullable<ReleaseOffer['release']>
type AutoPatchInput = { readonly state: FleetState; readonly cluster: ClusterRow; readonly now: Time }

/**
 * The state `due` also covers a release that the auto-patch policy has failed to start, because the policy
 * tries again.
 */
type PatchOutlook = {
  readonly state: AutoPatchStatus['state']
  readonly message: Message
  readonly release?: Pick<AutoPatchStatus, 'version' | 'since'>
  readonly installAt?: Time
  readonly isWarning?: boolean
}

/** A channel may be down for a while without harm. */
const CHANNEL_WARNING_MS = 86_400_000

const formatTime = ({ spec }: ClusterRow, at: Time): string => {
  const zone = spec.upgrade?.timeZone ?? 'UTC'
  return `${formatWindowTime(zone, at)} (${zone})`
}

const outlookOfRun = ({ state, cluster: { name, spec } }: AutoPatchInput): PatchOutlook | null => {
  const run = state.specRuns.get(name)
  const { version } = spec.k3s
  if (run === undefined || !isAutoPatchRun(run) || run.state.kind === 'done') return null
  const seen = patchReleasesOf(state).offers.get(offerKeyOf(spec.k3s))?.release
  const release = seen?.version === version ? seen : { version, since: null }
  const args = { cluster: name, version, run: run.id }
  return hasRunStopped(run)
    ? { state: 'stopped', release, message: createMessage('finding.patch-stopped', args) }
    : { state: 'installing', release, message: createMessage('finding.patch-installing', args) }
}

const scheduleOf = ({ state, cluster, now }: AutoPatchInput, release: Release): PatchSchedule => {
  const { schedules } = patchReleasesOf(state)
  const cached = validCacheEntry(schedules.get(cluster), [release], now)
  if (cached !== null) return cached.made
  const earliest = Math.max(now, release.since + (autoPatchDelayMs(cluster.spec) ?? 0))
  const installAt = nextOpening(cluster.spec, earliest) ?? earliest
  const made = { installAt, at: formatTime(cluster, installAt), since: formatTime(cluster, release.since) }
  // A window closes only on a full minute, so while it is open the result is cached until the next minute.
  const to = installAt > now ? installAt : now - (now % MINUTE_MS) + MINUTE_MS
  schedules.set(cluster, { sources: [release], from: now, to, made })
  return made
}

const outlookOfNewer = (subject: AutoPatchInput, release: Release): PatchOutlook => {
  const { state, cluster, now } = subject
  const { version } = release
  if (isReleaseSkipped(patchReleasesOf(state), cluster, version))
    return { state: 'skipped', release, message: createMessage('finding.patch-skipped', { version }) }
  const { installAt, at, since } = scheduleOf(subject, release)
  const args = { version, have: cluster.spec.k3s.version, since }
  const why = findPatchHold(state, cluster, version)
  if (why !== null)
    return { state: 'blocked', release, message: createMessage('finding.patch-held', { ...args, why }) }
  return installAt > now
    ? {
        state: 'waiting',
        release,
        installAt,
        message: createMessage('finding.patch-waiting', { ...args, at }),
      }
    : { state: 'due', release, message: createMessage('finding.patch-due', args) }
}

const outlookOfOffer = (subject: AutoPatchInput, { release, failure }: ReleaseOffer): PatchOutlook => {
  const { cluster, now } = subject
  const { version: have } = cluster.spec.k3s
  const source = describeReleaseSource(cluster.spec.k3s)
  if (failure !== null) {
    const args = { ...failure, channel: minorVersionOf(have), since: formatTime(cluster, failure.since) }
    const isWarning = now - failure.since >= CHANNEL_WARNING_MS
    return { state: 'unknown', isWarning, message: createMessage('finding.patch-channel', args) }
  }
  if (release === null || release.version === have)
    return { state: 'current', message: createMessage('finding.patch-current', { source, have }) }
  return compareK3sVersions(release.version, have) > 0
    ? outlookOfNewer(subject, release)
    : {
        state: 'current',
        message: createMessage('finding.patch-older', { source, have, version: release.version }),
      }
}

/** Decides what `upgrade.autoPatch` does next, for the policy and the status alike. Null if it is off. */
export const patchOutlookOf = (state: FleetState, cluster: ClusterRow, now: Time): PatchOutlook | null => {
  const { spec } = cluster
  if (autoPatchDelayMs(spec) === null) return null
  const { offers, checkedAt } = patchReleasesOf(state)
  const key = offerKeyOf(spec.k3s)
  const subject = { state, cluster, now }
  const offer = checkedAt.has(key) ? offers.get(key) : undefined
  const channel = minorVersionOf(spec.k3s.version)
  return (
    outlookOfRun(subject) ??
    (offer === undefined
      ? { state: 'unknown', message: createMessage('finding.patch-checking', { channel }) }
      : outlookOfOffer(subject, offer))
  )
}

/**
 * Adds the state of the release's rollout to the outlook of a cluster that waits for the release. A stopped
 * rollout has its own alert, so this adds no warning.
 */
const withRollout = (state: FleetState, outlook: PatchOutlook): PatchOutlook => {
  const { release } = outlook
  const rollout = findPatchRollout(state, release?.version)
  if (rollout === undefined || release === undefined || !['waiting', 'due'].includes(outlook.state))
    return outlook
  const args = { ...outlook.message.args, id: rollout.id }
  if (rollout.state === 'paused' || rollout.state === 'stopped') {
    const message = createMessage('finding.patch-halted', { ...args, state: rollout.state })
    return { state: 'blocked', release, message }
  }
  return outlook.state === 'due'
    ? { ...outlook, message: createMessage('finding.patch-queued', args) }
    : outlook
}

/** Adds why a due release hasn't started, which becomes a warning if it lasts. */
const reportedOutlookOf = (state: FleetState, cluster: ClusterRow, now: Time): PatchOutlook | null => {
  const own = patchOutlookOf(state, cluster, now)
  const outlook = own === null ? null : withRollout(state, own)
  const failure = state.tasks.get('auto-patch')?.failures.get(cluster.name)
  if (outlook?.state !== 'due' || failure === undefined) return outlook
  const message = createMessage('finding.patch-blocked', { ...outlook.message.args, why: failure.message })
  return { ...outlook, state: 'blocked', message, isWarning: now - failure.since >= MIN_REPORTED_FAILURE_MS }
}

export const autoPatchView = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): { readonly autoPatch?: AutoPatchStatus } => {
  const outlook = reportedOutlookOf(state, cluster, now)
  if (outlook === null) return {}
  const { release: { version = null, since = null } = {}, installAt = null, message } = outlook
  const channel = minorVersionOf(cluster.spec.k3s.version)
  return { autoPatch: { state: outlook.state, channel, version, since, installAt, message } }
}

export const findAutoPatchNews = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const outlook = reportedOutlookOf(state, cluster, now)
  return outlook === null
    ? []
    : [{ level: outlook.isWarning === true ? 'asks' : 'note', said: outlook.message, on: [] }]
}
