// Follows the workloads that lack all or most of their pods, and decides when that has lasted long enough to be a problem.
import { type ApplicationProblem, nameOfProblem } from '@drover/protocol/health'
import { isCrash, type PodCause } from './pod-cause.ts'
import { identityOf, type PodCounts, type Workload } from './workloads.ts'

const WINDOW_MS = 300_000
/** A sample may come this much before the window is full. */
const SAMPLE_JITTER_MS = 15_000
/** How long a workload gets to come up. */
export const SETTLE_MS = WINDOW_MS - SAMPLE_JITTER_MS
/** Nothing is known about the time between two samples that are further apart. */
const MAX_GAP_MS = 90_000
/** A container that waits for its database often crashes a few times. */
const CRASH_LOOP_MS = 75_000
/** A flapping or crashing pod is ready now and then, so an outage ends only after this much readiness. */
const RECOVERY_MS = 90_000
const DIAGNOSIS_INTERVAL_MS = { starting: 20_000, lasting: 120_000 }

export type DownWorkload = Workload & {
  /** Set if some of its pods are ready, but too few. */
  readonly counts?: PodCounts | undefined
  /** All its pods are in a crash loop. */
  readonly isBackingOff: boolean
  /** The time that a pod's probes declare for its start, while that time isn't over. Otherwise 0. */
  readonly startMs: number
}

/** All times except `since` are on a monotonic clock. */
export type Outage = {
  readonly workload: DownWorkload
  readonly since: number
  readonly firstSeenAt: number
  /** The periods within the window in which each sample found it down. */
  readonly spans: readonly { readonly from: number; readonly to: number }[]
  readonly isDown: boolean
  readonly isLasting: boolean
  readonly diagnosis?: { readonly cause: PodCause; readonly at: number; readonly causeSeenAt: number }
}

export type SampleTime = { readonly now: number; readonly wallTime: number }

const lastDownAt = ({ spans }: Outage): number => spans.at(-1)?.to ?? -Infinity

const downMsOf = ({ spans }: Outage, now: number): number =>
  spans.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, now - WINDOW_MS)), 0)

const continued = (before: Outage, workload: DownWorkload, now: number): Outage => {
  const last = before.spans.at(-1)
  const spans =
    last !== undefined && before.isDown && now - last.to <= MAX_GAP_MS
      ? before.spans.with(-1, { from: last.from, to: now })
      : [...before.spans, { from: now, to: now }]
  return { ...before, workload, isDown: true, spans: spans.filter(({ to }) => now - to < WINDOW_MS) }
}

/** Adds a sample of the workloads that are down. One that is ready again is remembered for the window. */
export const recordSample = (
  before: readonly Outage[],
  down: readonly DownWorkload[],
  { now, wallTime }: SampleTime,
): readonly Outage[] => {
  const known = new Map(before.map((outage) => [nameOfProblem(outage.workload), outage]))
  const current = down.map((workload): Outage => {
    const outage = known.get(nameOfProblem(workload))
    known.delete(nameOfProblem(workload))
    if (outage !== undefined) return continued(outage, workload, now)
    const spans = [{ from: now, to: now }]
    return { workload, since: wallTime, firstSeenAt: now, spans, isDown: true, isLasting: false }
  })
  const recent = [...known.values()].filter((outage) => now - lastDownAt(outage) < WINDOW_MS)
  return [...current, ...recent.map((outage) => ({ ...outage, isDown: false }))]
}

const diagnosedAt = ({ diagnosis }: Outage): number => diagnosis?.at ?? -Infinity

/** Returns the outages whose pods should be read, the most overdue first. */
export const outagesToDiagnose = (
  outages: readonly Outage[],
  { now, isRequested }: { readonly now: number; readonly isRequested: boolean },
): readonly Outage[] =>
  outages
    .filter((outage) => {
      const interval = DIAGNOSIS_INTERVAL_MS[outage.isLasting ? 'lasting' : 'starting']
      return outage.isDown && (isRequested || now - diagnosedAt(outage) >= interval)
    })
    .toSorted((a, b) => Math.sign(diagnosedAt(a) - diagnosedAt(b)) || 0)

/** A pod that runs between two crashes may show no cause, so the earlier one stays. */
export const withCause = (outage: Outage, cause: PodCause, now: number): Outage => {
  const earlier = outage.diagnosis
  const keepsCause =
    earlier !== undefined &&
    isCrash(earlier.cause) &&
    earlier.cause.object === cause.object &&
    cause.reason === 'PodsNotReady' &&
    now - earlier.causeSeenAt < WINDOW_MS
  return { ...outage, diagnosis: { ...(keepsCause ? earlier : { cause, causeSeenAt: now }), at: now } }
}

/** A crash loop counts sooner, unless a neighbour that it may be waiting for is still starting. */
const hasLasted = (outage: Outage, all: readonly Outage[], now: number): boolean => {
  const downMs = downMsOf(outage, now)
  const { startMs, isBackingOff } = outage.workload
  if (now - outage.firstSeenAt >= SETTLE_MS + startMs && downMs > WINDOW_MS / 2) return true
  const isStartingNeighbour = ({ workload, isDown, isLasting, diagnosis }: Outage): boolean =>
    workload.namespace === outage.workload.namespace && isDown && !isLasting && !isCrash(diagnosis?.cause)
  return isBackingOff && downMs >= CRASH_LOOP_MS && !all.some(isStartingNeighbour)
}

/** Decides which outages are lasting. One that has lasted is forgotten once it is over. */
export const judgeOutages = (outages: readonly Outage[], now: number): readonly Outage[] =>
  outages.flatMap((outage) => {
    if (outage.isDown) return { ...outage, isLasting: outage.isLasting || hasLasted(outage, outages, now) }
    return outage.isLasting && now - lastDownAt(outage) >= RECOVERY_MS ? [] : outage
  })

/** An outage that isn't lasting has no cause, so that an ordinary start changes the report only twice. */
export const workloadProblemsOf = (outages: readonly Outage[]): readonly ApplicationProblem[] =>
  outages
    .filter(({ isDown, isLasting }) => isDown || isLasting)
    .map(({ workload, since, isLasting, diagnosis }) => {
      const cause = isLasting ? diagnosis?.cause : undefined
      const problem = { ...identityOf(workload), reason: 'PodsNotReady', since, isLasting, ...cause } as const
      if (workload.counts === undefined) return problem
      const { ready, wanted } = workload.counts
      const evidence = [`${String(ready)} of ${String(wanted)}`, cause?.evidence ?? []].flat().join('; ')
      return { ...problem, reason: 'TooFewPodsReady', ...(isLasting && { evidence }) }
    })
