import type { MessageCode, Run } from '@drover/protocol'
import { createRemedy, type Remedy } from '@drover/protocol/health'
import type { RunKind } from './purpose.ts'

type StoppedRun = Pick<Run, 'id' | 'state'> & { readonly cluster: string; readonly kind: RunKind }

type Circumstances = {
  /** The reasons for which the run's last round waited. */
  readonly waits: readonly MessageCode[]
  /** The claims and the host of a move whose copy is out of date, which no retry can finish. */
  readonly outdatedMove?: { readonly claims: readonly string[]; readonly host: string } | undefined
}

/** The plan lacks a step, counts on a vote that a connected server lacks, or has an address that is gone. */
const OF_OUTDATED_PLAN: ReadonlySet<string> = new Set([
  'run.asks.new',
  'run.asks.tolerance',
  'wait.node-address',
  'wait.moved',
])

/** A new plan withdraws a run's request. It finishes the work of these kinds, or their schedule repeats it. */
const CONTINUED_BY_APPLY: readonly RunKind[] = ['spec', 'rotate', 'os-update']

/** Returns the command that continues a stopped run. */
export const continuationOf = (
  { id, state, cluster, kind }: StoppedRun,
  { waits, outdatedMove }: Circumstances,
): Remedy => {
  const reasons = 'said' in state ? [state.said.code, ...waits] : waits
  if (CONTINUED_BY_APPLY.includes(kind) && reasons.some((code) => OF_OUTDATED_PLAN.has(code)))
    return createRemedy('apply', cluster)
  if (outdatedMove !== undefined)
    return createRemedy('volume move', cluster, ...outdatedMove.claims, '--onto', outdatedMove.host)
  return createRemedy(state.kind === 'paused' ? 'resume' : 'retry', id)
}
