// Decides when a Node's host counts as silent. A late Lease alone doesn't, because a restart of k3s or a busy
// CPU delays it too. The host's kernel must also have stopped answering at an address where it used to.
import type { FailoverTiming } from '@drover/protocol/failover'
import { renewalIntervalMs } from '../kubernetes/node-lease.ts'

const RENEWAL_JITTER_MS = 1_000
/** How often a working Node is probed, to learn whether this server can reach it at all. */
const BASELINE_INTERVAL_MS = { reachable: 300_000, unreachable: 60_000 }
/** A single miss isn't enough, because a probe can time out just because this process was delayed. */
const MIN_MISSES = 2

/**
 * A host's programs are probed from shortly before Kubernetes marks its Node, until Kubernetes evicts its
 * pods. They must fail for `confirm`.
 */
const HANG_MS = { from: 30_000, until: 420_000, interval: 3_000, confirm: 15_000 }

export type NodeLease = { readonly renewTime: string; readonly durationSeconds: number }

export type FailoverAction = 'mark-not-ready' | 'evict'

export type HangProbe = { readonly isHung: boolean; readonly isNotReady: boolean; readonly at: number }

/** What a server knows about one Node. Times are in ms on its monotonic clock, so clock jumps don't matter. */
export type NodeWatch = {
  readonly lease: NodeLease
  /** When the Lease was last seen to change. */
  readonly renewedAt: number
  /** True during the round in which the Lease was seen to change. */
  readonly isJustRenewed: boolean
  readonly probedAt: number | null
  /** The address that has answered a probe. Null for a Node behind NAT or a firewall that drops probes. */
  readonly reachableAt: string | null
  /** The probes that have gone unanswered since the last answer or renewal. */
  readonly silence: { readonly since: number; readonly until: number; readonly misses: number } | null
  /** The last probe of its programs, and since when they have failed. Null while the Lease is renewed. */
  readonly hang: (HangProbe & { readonly since: number }) | null
  readonly done: readonly FailoverAction[]
}

export const observeLease = (watch: NodeWatch | undefined, lease: NodeLease, now: number): NodeWatch => {
  const working = { lease, renewedAt: now, silence: null, hang: null, done: [] }
  if (watch === undefined) return { ...working, isJustRenewed: false, probedAt: null, reachableAt: null }
  if (watch.lease.renewTime === lease.renewTime) return { ...watch, isJustRenewed: false }
  if (watch.silence === null) return { ...watch, ...working, isJustRenewed: true }
  // The Node renewed its Lease despite missed probes, so ignore its misses until it answers a probe again.
  return { ...working, isJustRenewed: true, probedAt: null, reachableAt: null }
}

const isOverdue = ({ lease, renewedAt }: NodeWatch, now: number): boolean =>
  now - renewedAt > renewalIntervalMs(lease.durationSeconds) + RENEWAL_JITTER_MS

/**
 * True if the Node should be probed now. A working Node is probed right after it renews its Lease, so that
 * the next renewal can show that a missed probe was a false alarm.
 */
export const needsProbe = (watch: NodeWatch, now: number): boolean => {
  const isReachable = watch.reachableAt !== null
  if (!watch.isJustRenewed) return isReachable && isOverdue(watch, now) && !watch.done.includes('evict')
  const intervalMs = isReachable ? BASELINE_INTERVAL_MS.reachable : BASELINE_INTERVAL_MS.unreachable
  return watch.probedAt === null || now - watch.probedAt > intervalMs
}

/** True for a Node that works but doesn't answer probes. This server couldn't detect that Node's failure. */
export const isUnwatched = (watch: NodeWatch, now: number): boolean =>
  watch.probedAt !== null && watch.reachableAt === null && !isOverdue(watch, now)

export type Probe = {
  readonly address: string
  /** A refused connection is an answer. */
  readonly isAnswered: boolean
  readonly startedAt: number
  readonly endedAt: number
}

export const observeProbe = (watch: NodeWatch, probe: Probe): NodeWatch => {
  const probed = { ...watch, probedAt: probe.endedAt }
  if (probe.isAnswered) return { ...probed, reachableAt: probe.address, silence: null }
  if (probe.address !== watch.reachableAt) return { ...probed, reachableAt: null, silence: null }
  const since = watch.silence?.since ?? probe.startedAt
  return { ...probed, silence: { since, until: probe.endedAt, misses: (watch.silence?.misses ?? 0) + 1 } }
}

const silentMsOf = ({ silence }: NodeWatch): number =>
  silence !== null && silence.misses >= MIN_MISSES ? silence.until - silence.since : 0

export const needsHangProbe = ({ renewedAt, silence, hang, done }: NodeWatch, now: number): boolean =>
  silence === null &&
  !done.includes('evict') &&
  now - renewedAt >= HANG_MS.from &&
  now - renewedAt < HANG_MS.until &&
  now - (hang?.at ?? -Infinity) >= HANG_MS.interval

export const observeHang = (watch: NodeWatch, probe: HangProbe): NodeWatch => ({
  ...watch,
  hang: { ...probe, since: watch.hang?.isHung === true ? watch.hang.since : probe.at },
})

/** Kubernetes has marked such a Node itself, so only the eviction is left. */
const isHangConfirmed = ({ hang, done }: NodeWatch): boolean =>
  hang?.isHung === true &&
  hang.isNotReady &&
  hang.at - hang.since >= HANG_MS.confirm &&
  !done.includes('evict')

export type DueAction = { readonly node: string; readonly action: FailoverAction }

/**
 * Returns what to do now. If most Nodes are silent or hang, the fault is more likely in this server's
 * network, and nothing is done.
 */
export const decideFailover = (
  watches: ReadonlyMap<string, NodeWatch>,
  timing: FailoverTiming,
  now: number,
): readonly DueAction[] => {
  const silent = [...watches].filter(
    ([, watch]) => (watch.silence !== null || watch.hang?.isHung === true) && isOverdue(watch, now),
  )
  if (silent.length * 2 > watches.size) return []
  // Mark the Node as not ready before evicting, or the scheduler could put the replacement pods on it.
  const stages: readonly { readonly action: FailoverAction; readonly seconds: number }[] = [
    { action: 'mark-not-ready', seconds: timing.notReadySeconds },
    { action: 'evict', seconds: timing.evictSeconds },
  ]
  return silent.flatMap(([node, watch]): readonly DueAction[] => {
    if (isHangConfirmed(watch)) return [{ node, action: 'evict' }]
    const next = stages.find(({ action }) => !watch.done.includes(action))
    return next !== undefined && silentMsOf(watch) >= next.seconds * 1000
      ? [{ node, action: next.action }]
      : []
  })
}

/**
 * True while a Node's pods leave their Services: from when it is marked until they are evicted, or just after
 * the eviction from a host that hangs.
 */
export const isFailingOver = ({ done, hang }: NodeWatch, now: number): boolean =>
  done.includes('evict')
    ? hang?.isHung === true && now - hang.at < HANG_MS.confirm
    : done.includes('mark-not-ready')

export const observeDone = (watch: NodeWatch, action: FailoverAction): NodeWatch => ({
  ...watch,
  done: [...watch.done, action],
})
