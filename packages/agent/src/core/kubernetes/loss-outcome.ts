// Predicts what Kubernetes does about a workload whose pods were on a dead Node.
import type { LossOutcome } from '@drover/protocol/inspections'
import { type Job, type JobPod, survivesEviction } from './jobs.ts'
import { type Candidate, fitsOnAny } from './placement.ts'
import { claimsOf, controllerOf, isLive, isUnschedulable } from './workload-pods.ts'

export type LostPods = {
  /** The workload's pods that depend on the Node. */
  readonly pods: readonly [JobPod, ...JobPod[]]
  /** The workload's other pods that aren't ready, including the replacements of evicted pods. */
  readonly unready: readonly JobPod[]
  readonly job: Job | undefined
}

export type Remainder = {
  /** The Nodes that are left. */
  readonly candidates: readonly Candidate[]
  readonly lostClaims: ReadonlySet<string>
  readonly exclusiveClaims: ReadonlySet<string>
}

const UNREACHABLE_TAINT = 'node.kubernetes.io/unreachable'
const REPLACING_KINDS: ReadonlySet<string> = new Set(['ReplicaSet', 'ReplicationController', 'Job'])

/** How long a pod stays on an unreachable Node. Infinity if it is never evicted. */
export const evictionSecondsOf = ({ spec }: JobPod): number => {
  const toleration = spec.tolerations.find(
    ({ key, effect }) => ['', UNREACHABLE_TAINT].includes(key) && ['', 'NoExecute'].includes(effect),
  )
  return toleration === undefined ? 0 : Math.max(0, toleration.tolerationSeconds ?? Infinity)
}

const usesAny = (pods: readonly JobPod[], claims: ReadonlySet<string>): boolean =>
  pods.flatMap(claimsOf).some((claim) => claims.has(claim))

/**
 * True if the replacement must wait until the old pod has ended. On a dead Node an evicted pod stays
 * Terminating, because no kubelet confirms that it has stopped.
 */
const isHeld = ({ pods, job }: LostPods, { exclusiveClaims }: Remainder): boolean =>
  pods.some(({ spec }) => spec.nodeName !== undefined) &&
  (controllerOf(pods[0])?.kind === 'StatefulSet' ||
    job?.spec.podReplacementPolicy === 'Failed' ||
    usesAny(pods, exclusiveClaims))

/**
 * Predicts whether a replacement pod finds a Node. If the scheduler has already placed or rejected a
 * replacement, that result is used instead of an estimate.
 */
const placementOf = ({ pods, unready }: LostPods, { candidates }: Remainder): LossOutcome => {
  const isEvicted = !pods.some(isLive)
  if (isEvicted && unready.some(({ spec }) => spec.nodeName !== undefined)) return 'starting'
  if (isEvicted && unready.some(isUnschedulable)) return 'no-node'
  return fitsOnAny(pods[0], candidates) ? 'moves' : 'no-node'
}

const outcomeWithController = (lost: LostPods, remainder: Remainder, kind: string): LossOutcome => {
  const [pod] = lost.pods
  if (kind === 'DaemonSet' || isUnschedulable(pod)) return 'no-node'
  if (isLive(pod) && evictionSecondsOf(pod) === Infinity) return 'not-evicted'
  const placement = placementOf(lost, remainder)
  if (placement !== 'no-node' && isHeld(lost, remainder)) return 'held'
  return placement === 'moves' && !REPLACING_KINDS.has(kind) ? 'operator' : placement
}

export const outcomeOf = (lost: LostPods, remainder: Remainder): LossOutcome => {
  const { pods, job } = lost
  const owner = controllerOf(pods[0])
  if (owner === undefined) return 'no-controller'
  if (job !== undefined && !survivesEviction(job, pods.filter(isLive))) return 'job-fails'
  if (usesAny(pods, remainder.lostClaims)) return 'local-volume'
  return outcomeWithController(lost, remainder, owner.kind)
}
