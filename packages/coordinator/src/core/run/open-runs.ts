// A cluster can have several open runs. The newest is in front, and only that one sends steps.
import { createMessage, type HostId, type Run } from '@drover/protocol'
import { destroysData } from './absence.ts'
import {
  appliesSpec,
  configuresHosts,
  isAutoPatchRun,
  POLICY_TASKS,
  type RunKind,
  type RunOrigin,
} from './purpose.ts'
import { isRunActive, transitionRun } from './run.ts'

type Purpose = { readonly kind: RunKind; readonly origin: RunOrigin }
export type NewRun = Purpose & { readonly isRecovery: boolean }
type OpenRun = Purpose & Pick<Run, 'state'> & { readonly isSpecRun: boolean }

/** No other run does the work of these. A rotation is part of the resolved config, so a run of the spec does. */
const HAS_OWN_WORK: readonly RunKind[] = ['reboot', 'drain', 'uncordon', 'os-update', 'restore-volumes']

const isByPolicy = (run: Purpose): boolean =>
  isAutoPatchRun(run) || POLICY_TASKS.some((task) => task === run.origin)

/** These runs leave nothing for an earlier one to continue on. */
export const replacesCluster = ({ kind }: Purpose): boolean => kind === 'restore' || kind === 'delete-cluster'

const isUpkeep = (run: NewRun): boolean => run.kind === 'upkeep' || run.isRecovery || isByPolicy(run)

/** A policy starts its own work again when that is due. A person's new plan ends what has stopped. */
const keepsRequest = (open: OpenRun, next: NewRun): boolean =>
  HAS_OWN_WORK.includes(open.kind) &&
  !isByPolicy(open) &&
  (isUpkeep(next) || (isRunActive(open) && !destroysData(open.kind)))

/** Whether an open run stays open beneath a newly approved one. Otherwise the new run supersedes it. */
export const staysBeneath = (open: OpenRun, next: NewRun): boolean => {
  if (open.kind === next.kind || open.kind === 'shutdown' || replacesCluster(next)) return false
  const isLeftUndone = !appliesSpec(next.kind) && (open.isSpecRun || open.kind === 'upkeep')
  return next.kind === 'shutdown' || isLeftUndone || keepsRequest(open, next)
}

/** Whether a policy's run of this kind would neither continue nor replace a stopped run. */
export const isLeftAloneBy = (open: OpenRun, next: Purpose): boolean =>
  !open.isSpecRun && open.kind !== next.kind && keepsRequest(open, { ...next, isRecovery: false })

/** A restored database doesn't know whether a person has cancelled the run since. */
const isAbandoned = ({ state }: Pick<Run, 'state'>): boolean =>
  state.kind === 'cancelled' || (state.kind === 'paused' && state.cause === 'database-restore')

/** Whether an unfinished recovery outlasts an approval that ends its run, or comes after that has ended. */
export const keepsRecovery = (own: Pick<Run, 'state'>, next: NewRun): boolean =>
  !next.isRecovery && !replacesCluster(next) && !isAbandoned(own)

export type YieldingRun = Run & {
  /**
   * Set from when another run goes first until this one is planned again. It lists the hosts whose k3s the
   * other runs were to change.
   */
  readonly changedHosts?: readonly HostId[] | undefined
}

/** Returns a run as it is beneath another. A shutdown pauses it, and leaves its plan valid. */
export const yieldTo = <R extends YieldingRun>(run: R, kind: RunKind, hosts: readonly HostId[] = []): R => {
  if (kind === 'shutdown') return { ...run, ...transitionRun(run, { kind: 'interrupted' }) }
  const changedHosts = [...new Set([...(run.changedHosts ?? []), ...hosts])]
  return { ...run, state: isRunActive(run) ? { kind: 'waiting' } : run.state, changedHosts }
}

export const hasWaitedInVain = ({ state }: Pick<Run, 'state'>): boolean =>
  state.kind === 'asking' && (state.cause === 'wait' || state.cause === 'offline')

type KindOfRun = Run & { readonly kind: RunKind }

/** Whether a run goes on once one of this kind is done. That may repair what it has waited for in vain. */
export const continuesAfter = (run: KindOfRun, kind: RunKind): boolean =>
  isRunActive(run) || (hasWaitedInVain(run) && configuresHosts(kind) && !destroysData(run.kind))

/** Returns an open run as it is once one in front of it has ended. It mustn't finish what was given up there. */
export const afterRunInFront = (run: KindOfRun, { id, kind, state }: KindOfRun): Run => {
  const code = state.kind === 'failed' ? 'run.asks.after-failed' : 'run.asks.after-cancelled'
  if (state.kind === 'failed' || (state.kind === 'cancelled' && configuresHosts(kind)))
    return transitionRun(run, { kind: 'asks', said: createMessage(code, { run: id }) })
  if (state.kind !== 'done' || isRunActive(run) || !continuesAfter(run, kind)) return run
  return { ...transitionRun(run, { kind: 'retried' }), state: { kind: 'waiting' } }
}
