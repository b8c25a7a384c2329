// The resident process remembers every pod, so it keeps only what the rules need.
import { IGNORE_HEALTH_LABEL } from '@drover/protocol/health'
import { containersOf, type DiagnosedPod, hasEnded, isWaitingToRestart } from './pod-cause.ts'
import { controllerRefOf, type ObjectRef } from './workloads.ts'

/** Events that follow each other without a long gap. Times are on the wall clock. */
type Streak = { readonly count: number; readonly firstAt: number; readonly lastAt: number }

const MIN_STREAK = 3
const LAPSE_GAP_MS = 120_000
const KILL_GAP_MS = 3_600_000
/** A container may be killed a few times while it starts. */
const MIN_KILLS_SPAN_MS = 300_000
/** The first probes after a declared delay may still fail. */
const START_MARGIN_MS = 60_000
const TIMESTAMP_JITTER_MS = 5_000

export type PodSummary = {
  readonly name: string
  readonly workload: ObjectRef
  /** It is meant to end, as a Job's pod is. */
  readonly isTask: boolean
  readonly isExempt: boolean
  readonly isTerminating: boolean
  /** It was meant to keep running, but an eviction or its host's shutdown has ended it. */
  readonly hasEnded: boolean
  readonly isReady: boolean
  readonly isBackingOff: boolean
  /** Since when a container of it has been unable to run. */
  readonly blockedSince: number | undefined
  /** The time that its probes allow for the start that is under way. */
  readonly start: { readonly ms: number; readonly endsAt: number } | undefined
  /** The times at which it has stopped being ready. */
  readonly lapses: Streak | undefined
  readonly kills: (Streak & { readonly container: string; readonly isOutOfMemory: boolean }) | undefined
}

const extend = (before: Streak | undefined, at: number, gapMs: number): Streak =>
  before === undefined || at - before.lastAt >= gapMs
    ? { count: 1, firstAt: at, lastAt: at }
    : { count: before.count + 1, firstAt: before.firstAt, lastAt: at }

const isOngoing = (streak: Streak | undefined, now: number, gapMs: number): boolean =>
  streak !== undefined && streak.count >= MIN_STREAK && now - streak.lastAt < gapMs

const timeOf = (timestamp: string | null | undefined): number => Date.parse(timestamp ?? '') || 0

/** A Deployment has several ReplicaSets during a rollout, and all their pods count together. */
export const workloadRefOf = ({ metadata }: DiagnosedPod): ObjectRef => {
  const { namespace, name, labels } = metadata
  const controller = controllerRefOf(metadata) ?? { apiVersion: 'v1', kind: 'Pod', namespace, name }
  const suffix = `-${labels['pod-template-hash'] ?? ''}`
  return controller.kind === 'ReplicaSet' && controller.name.endsWith(suffix)
    ? { ...controller, kind: 'Deployment', name: controller.name.slice(0, -suffix.length) }
    : controller
}

/** A container that was ready after it began to run has finished its start. */
const startOf = (pod: DiagnosedPod, unreadySince: number): PodSummary['start'] =>
  [...pod.spec.initContainers, ...pod.spec.containers]
    .flatMap(({ name, startupProbe: startup, readinessProbe: readiness }) => {
      const status = containersOf(pod).find((one) => one.name === name && !one.ready)
      const startedAt = timeOf(status?.state.running?.startedAt)
      const budget = startup
        ? startup.initialDelaySeconds + startup.failureThreshold * startup.periodSeconds
        : 0
      const ms = 1000 * (budget + (readiness?.initialDelaySeconds ?? 0))
      return ms === 0 || unreadySince > startedAt + TIMESTAMP_JITTER_MS
        ? []
        : { ms, endsAt: startedAt + ms + START_MARGIN_MS }
    })
    .toSorted((a, b) => b.endsAt - a.endsAt)[0]

const blockedSinceOf = (pod: DiagnosedPod, unreadySince: number): number | undefined => {
  // A queue holds it back on purpose.
  if (hasEnded(pod) || (pod.spec.schedulingGates ?? []).length > 0) return undefined
  const states = containersOf(pod).map(({ state }) => state)
  const isWaiting = states.some(
    ({ waiting }) => waiting !== undefined && waiting.reason !== 'PodInitializing',
  )
  if (!isWaiting && states.some(({ running }) => running !== undefined)) return undefined
  const progress = states.map(({ terminated }) =>
    terminated?.exitCode === 0 ? timeOf(terminated.finishedAt) : 0,
  )
  return Math.max(unreadySince, ...progress)
}

/** Other exits don't count: controllers exit whenever an upgrade interrupts the API, and a reboot gives 255. */
const killsOf = (pod: DiagnosedPod, before: PodSummary['kills']): PodSummary['kills'] =>
  containersOf(pod).reduce((kills, { name, lastState: { terminated: exit } }) => {
    const at = timeOf(exit?.finishedAt)
    if (exit === undefined || at <= (kills?.lastAt ?? 0)) return kills
    const isOutOfMemory = exit.reason === 'OOMKilled'
    return isOutOfMemory || [137, 143].includes(exit.exitCode)
      ? { ...extend(kills, at, KILL_GAP_MS), container: name, isOutOfMemory }
      : kills
  }, before)

/** `before` is the summary of the same pod's previous state. */
export const summarizePod = (
  pod: DiagnosedPod,
  { workload, before, now }: { workload: ObjectRef; before: PodSummary | undefined; now: number },
): PodSummary => {
  const { name, labels, creationTimestamp, deletionTimestamp } = pod.metadata
  const readiness = pod.status.conditions.find(({ type }) => type === 'Ready')
  const isTerminating = deletionTimestamp !== undefined
  const isReady = readiness?.status === 'True' && !isTerminating && !hasEnded(pod)
  const unreadySince = timeOf(readiness?.lastTransitionTime) || timeOf(creationTimestamp)
  const { isReady: wasReady = false, lapses, kills } = before ?? {}
  return {
    name,
    workload,
    isTask: pod.spec.restartPolicy !== 'Always',
    isExempt: labels[IGNORE_HEALTH_LABEL] === 'true',
    isTerminating,
    hasEnded: hasEnded(pod),
    isReady,
    isBackingOff: containersOf(pod).some((one) => isWaitingToRestart(one) && one.restartCount >= 2),
    ...(isReady
      ? { blockedSince: undefined, start: undefined }
      : { blockedSince: blockedSinceOf(pod, unreadySince), start: startOf(pod, unreadySince) }),
    lapses: wasReady && !isReady ? extend(lapses, now, LAPSE_GAP_MS) : lapses,
    kills: killsOf(pod, kills),
  }
}

export const isFlapping = ({ lapses }: PodSummary, now: number): boolean =>
  isOngoing(lapses, now, LAPSE_GAP_MS)

export const staysReady = (pod: PodSummary, now: number): boolean => pod.isReady && !isFlapping(pod, now)

export const isLive = (pod: PodSummary): boolean => !pod.isTerminating && !pod.hasEnded

/** True if these pods are all meant to end, and none of them has been able to run for this long. */
export const areTasksStuck = (pods: readonly PodSummary[], forMs: number, now: number): boolean =>
  pods.length > 0 &&
  pods.every(({ isTask, blockedSince = Infinity }) => isTask && now - blockedSince >= forMs)

export const keepsBeingKilled = ({ kills }: PodSummary, now: number): boolean =>
  kills !== undefined &&
  isOngoing(kills, now, KILL_GAP_MS) &&
  kills.lastAt - kills.firstAt >= MIN_KILLS_SPAN_MS

/** Returns the pod whose state says most about why none of these is ready. */
export const worstPodOf = (pods: readonly PodSummary[]): PodSummary | undefined => {
  const live = pods.filter(isLive)
  return live.find(({ blockedSince }) => blockedSince !== undefined) ?? live[0] ?? pods[0]
}
