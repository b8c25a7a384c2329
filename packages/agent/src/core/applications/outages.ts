// Follows the workloads that have no ready pod, and decides when that has lasted long enough to be a problem.
import type { ApplicationProblem } from '@drover/protocol/health'
import { isCrash, type PodCause } from './pod-cause.ts'
import type { DownWorkload } from './workloads.ts'

const WINDOW_MS = 300_000
/** A sample may come this much before the window is full. */
const SAMPLE_JITTER_MS = 15_000
/** Nothing is known about the time between two samples that are further apart. */
const MAX_GAP_MS = 90_000
/** A container that waits for its database often crashes a few times. */
const CRASH_LOOP_MS = 75_000
/** A container without a readiness probe is ready between its crashes. */
const RECOVERY_MS = 90_000
const DIAGNOSIS_INTERVAL_MS = { starting: 20_000, lasting: 120_000 }

export type Diagnosis = {
  readonly cause: PodCause
  readonly isBackingOff: boolean
  readonly hasLeftCrashLoop: boolean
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
  readonly diagnosis?: Diagnosis & { readonly at: number; readonly causeSeenAt: number }
}

export type SampleTime = { readonly now: number; readonly wallTime: number }

const lastDownAt = ({ spans }: Outage): number => spans.at(-1)?.to ?? -Infinity

const downMsOf = ({ spans }: Outage, now: number): number =>
  spans.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, now - WINDOW_MS)), 0)

const isBetweenCrashes = (outage: Outage, now: number): boolean =>
  isCrash(outage.diagnosis?.cause) &&
  outage.diagnosis?.hasLeftCrashLoop === false &&
  now - lastDownAt(outage) < RECOVERY_MS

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
  const known = new Map(before.map((outage) => [outage.workload.uid, outage]))
  const current = down.map((workload): Outage => {
    const outage = known.get(workload.uid)
    known.delete(workload.uid)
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
      return outage.isDown
        ? isRequested || now - diagnosedAt(outage) >= interval
        : isBetweenCrashes(outage, now)
    })
    .toSorted((a, b) => Math.sign(diagnosedAt(a) - diagnosedAt(b)) || 0)

/** A pod that runs between two crashes may show no cause, so the earlier one stays. */
export const withDiagnosis = (outage: Outage, diagnosis: Diagnosis, now: number): Outage => {
  const earlier = outage.diagnosis
  const keepsCause =
    earlier !== undefined &&
    isCrash(earlier.cause) &&
    !diagnosis.hasLeftCrashLoop &&
    diagnosis.cause.reason === 'PodsNotReady' &&
    now - earlier.causeSeenAt < WINDOW_MS
  const { cause, causeSeenAt } = keepsCause ? earlier : { cause: diagnosis.cause, causeSeenAt: now }
  return { ...outage, diagnosis: { ...diagnosis, cause, causeSeenAt, at: now } }
}

/** A crash loop counts sooner, unless a neighbour that it may be waiting for is still starting. */
const hasLasted = (outage: Outage, all: readonly Outage[], now: number): boolean => {
  const downMs = downMsOf(outage, now)
  if (now - outage.firstSeenAt >= WINDOW_MS - SAMPLE_JITTER_MS && downMs > WINDOW_MS / 2) return true
  const isStartingNeighbour = ({ workload, isDown, isLasting, diagnosis }: Outage): boolean =>
    workload.namespace === outage.workload.namespace && isDown && !isLasting && !isCrash(diagnosis?.cause)
  return outage.diagnosis?.isBackingOff === true && downMs >= CRASH_LOOP_MS && !all.some(isStartingNeighbour)
}

/** Decides which outages are lasting. One that has lasted is forgotten once it is over. */
export const judgeOutages = (outages: readonly Outage[], now: number): readonly Outage[] =>
  outages.flatMap((outage) => {
    if (outage.isDown) return { ...outage, isLasting: outage.isLasting || hasLasted(outage, outages, now) }
    return outage.isLasting && !isBetweenCrashes(outage, now) ? [] : outage
  })

/** An outage that isn't lasting has no cause, so that an ordinary start changes the report only twice. */
export const workloadProblemsOf = (outages: readonly Outage[], now: number): readonly ApplicationProblem[] =>
  outages
    .filter((outage) => outage.isDown || isBetweenCrashes(outage, now))
    .map(({ workload: { kind, namespace, name, addon }, since, isLasting, diagnosis }) => ({
      kind,
      namespace,
      name,
      reason: 'PodsNotReady',
      since,
      isLasting,
      ...(isLasting && diagnosis?.cause),
      ...(addon === undefined ? {} : { addon }),
    }))
