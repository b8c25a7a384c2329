import { DroverError, type Snapshot } from '@drover/protocol'
import { MIB } from '../disk-space.ts'
import { isExitLine, isRetryLine, messageOf } from '../k3s/log-lines.ts'
import { drillMemoryBytes, drillSeconds } from './drill-unit.ts'

const STAGES = new Map([
  ['restore', { doing: 'restoring etcd from the snapshot', failure: "k3s couldn't restore the snapshot" }],
  ['start', { doing: 'starting k3s on the snapshot', failure: "k3s didn't start on the snapshot" }],
  ['count', { doing: 'counting objects', failure: "the restored etcd didn't count its objects" }],
  ['secret', { doing: 'reading a Secret', failure: "the restored API didn't return a Secret" }],
])

/** Describes a stage of the drill's script, or returns null for one that takes no time. */
export const describeDrillStage = (stage: string): string | null => STAGES.get(stage)?.doing ?? null

/** What a drill's unit has left in its folder. A missing file is an empty string. */
export type DrillOutput = { readonly stage: string; readonly stopReason: string; readonly log: string }

const lastErrorOf = (lines: readonly string[]): string => {
  const line =
    lines.findLast(isExitLine) ??
    lines.findLast((one) => one.startsWith('curl: ') || /unable to transform|decrypt/.test(one)) ??
    lines.findLast(isRetryLine) ??
    lines.at(-1)
  return line === undefined ? 'no output' : messageOf(line).slice(0, 400)
}

/** Returns why the drill's script didn't reach its end, or null if it did. */
export const findDrillFailure = (
  snapshot: Pick<Snapshot, 'bytes'>,
  { stage, stopReason, log }: DrillOutput,
): DroverError | null => {
  if (stage === 'done') return null
  const lines = log.split('\n').filter((line) => line !== '')
  const details = { evidence: lines.slice(-40).join('\n').slice(-8000) }
  const failure = STAGES.get(stage)?.failure
  if (failure === undefined)
    return new DroverError('drill.host', "systemd couldn't give the drill its own namespaces", details)
  if (stopReason === 'oom-kill') {
    const limit = String(Math.ceil(drillMemoryBytes(snapshot) / MIB))
    return new DroverError('drill.host', `k3s ran out of memory, with a limit of ${limit} MB`, details)
  }
  const late =
    stopReason === 'timeout' ? ` within ${String(Math.round(drillSeconds(snapshot) / 60))} min` : ''
  return new DroverError('drill.failed', `${failure}${late}: ${lastErrorOf(lines)}`, details)
}

/** The share of the recorded objects that must remain once k3s has been running. Events and leases expire. */
const MIN_SHARE = 0.9

/**
 * Returns the number of restored objects, and throws `drill.failed` if some are missing. `exact` is the count
 * at the snapshot's revision, and is null if etcd has compacted that revision. `now` is the current count.
 */
export const requireRecordedObjects = (
  { objects: recorded }: Pick<Snapshot, 'objects'>,
  { exact, now }: { readonly exact: number | null; readonly now: number | null },
): number => {
  const found = exact ?? now ?? 0
  if (found >= (exact === null ? recorded * MIN_SHARE : recorded)) return found
  throw new DroverError(
    'drill.failed',
    `the restored datastore has ${String(found)} of the ${String(recorded)} objects that were recorded with the snapshot`,
  )
}
