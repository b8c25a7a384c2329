// Decides what an approval does with the cluster's other open requests.
import type { Request, RequestKind, Run } from '@drover/protocol'
import type { RunKind, RunOrigin } from './purpose.ts'
import { isRunActive } from './run.ts'

/** A rotation is part of the resolved config, so any later run of the spec finishes it. */
const CONTINUABLE = ['reboot', 'drain', 'uncordon', 'os-update'] as const
export type ContinuableRequest = Extract<Request, { readonly kind: (typeof CONTINUABLE)[number] }>

export const isContinuable = <R extends Request>(request: R): request is R & ContinuableRequest =>
  (CONTINUABLE as readonly RequestKind[]).includes(request.kind)

export const interruptedRunOf = (request: Request): string | undefined =>
  isContinuable(request) ? request.params.interruptedRun : undefined

type RunSummary = Pick<Run, 'id' | 'state'> & { readonly kind: RunKind; readonly origin: RunOrigin }

export type Approval = {
  /** The kind of the new run. */
  readonly kind: RunKind
  readonly isRecovery: boolean
  /** The cluster's open run or its last one, and the IDs of the requests in its plan. */
  readonly last: (RunSummary & { readonly requests: readonly string[] }) | undefined
}

/**
 * A policy starts its own work again when that is due. A run that has stopped may have waited for the very
 * host that a recovery replaces, but otherwise only a person continues it.
 */
export const interruptsRun = ({ kind, isRecovery, last }: Approval): boolean =>
  last !== undefined &&
  (CONTINUABLE as readonly RunKind[]).includes(last.kind) &&
  (last.origin === 'user' || last.origin === 'continue-requests') &&
  (isRecovery ? isRunActive(last) || last.state.kind === 'asking' : kind === 'spec' && isRunActive(last))

/** A restored database doesn't know whether a person has cancelled the run since. */
const isAbandoned = ({ state }: RunSummary): boolean =>
  state.kind === 'cancelled' || (state.kind === 'paused' && state.cause === 'database-restore')

const keepsRecovery = ({ kind, isRecovery, last }: Approval): boolean =>
  !isRecovery && kind !== 'restore' && (last === undefined || !isAbandoned(last))

/** Returns what becomes of an open request that needs approval, and that the approved plan doesn't list. */
export const fateOfRequest = (request: Request, approval: Approval): 'kept' | 'interrupted' | 'withdrawn' => {
  const { kind, last } = approval
  if (kind === 'delete-cluster' || kind === request.kind) return 'withdrawn'
  // A shutdown opens the run that it has interrupted again.
  if (kind === 'shutdown' || interruptedRunOf(request) !== undefined) return 'kept'
  if (request.kind === 'recover') return keepsRecovery(approval) ? 'kept' : 'withdrawn'
  return interruptsRun(approval) && last?.requests.includes(request.id) === true ? 'interrupted' : 'withdrawn'
}
