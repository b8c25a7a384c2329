import type { MessageCode, Run } from '@drover/protocol'
import { createRemedy, type Remedy } from '@drover/protocol/health'
import type { RunKind } from './purpose.ts'

type StoppedRun = Pick<Run, 'id' | 'state'> & { readonly cluster: string; readonly kind: RunKind }

export type Circumstances = {
  /** The reasons for which the run's last round waited. */
  readonly waits: readonly MessageCode[]
  /** A run that has begun k3s's start there only sees that it doesn't come up. */
  readonly hasMovedServer?: boolean
  /** The claims and the host of a move whose copy is out of date, which no retry can finish. */
  readonly outdatedMove?: { readonly claims: readonly string[]; readonly host: string } | undefined
}

/** The plan has an address that a host has lost. */
const OF_LOST_ADDRESS: readonly MessageCode[] = ['wait.node-address', 'wait.moved']
/** The run would do more than was approved, or can't do all of it. No retry changes that. */
const OF_OTHER_EFFECTS: readonly MessageCode[] = ['run.asks.effect', 'run.undelivered']
/** It may also lack a step, or count on a vote that a connected server lacks. */
const OF_OUTDATED_PLAN: readonly MessageCode[] = [
  ...OF_LOST_ADDRESS,
  'run.asks.new',
  'run.asks.new-plan',
  'run.asks.tolerance',
  'run.asks.move-pause',
  ...OF_OTHER_EFFECTS,
]

/**
 * A new plan finishes the work of these kinds, or their schedule repeats it. It withdraws a restore, which is
 * worth that only if no retry can work.
 */
const CONTINUED_BY_APPLY: Partial<Record<RunKind, readonly MessageCode[]>> = {
  spec: OF_OUTDATED_PLAN,
  upkeep: OF_OUTDATED_PLAN,
  recover: OF_OUTDATED_PLAN,
  rotate: OF_OUTDATED_PLAN,
  'os-update': OF_OUTDATED_PLAN,
  restore: OF_LOST_ADDRESS,
}

/** Returns the command that continues a stopped run. */
export const continuationOf = (
  { id, state, cluster, kind }: StoppedRun,
  { waits, hasMovedServer = false, outdatedMove }: Circumstances,
): Remedy => {
  const reasons = 'said' in state ? [state.said.code, ...waits] : waits
  if (CONTINUED_BY_APPLY[kind]?.some((code) => hasMovedServer || reasons.includes(code)) === true)
    return createRemedy('apply', cluster)
  if (OF_OTHER_EFFECTS.some((code) => reasons.includes(code))) return createRemedy('cancel', id)
  if (outdatedMove !== undefined)
    return kind === 'restore-volumes'
      ? createRemedy('volume move', cluster, ...outdatedMove.claims, '--onto', outdatedMove.host)
      : createRemedy('apply', cluster)
  return createRemedy(state.kind === 'paused' ? 'resume' : 'retry', id)
}
