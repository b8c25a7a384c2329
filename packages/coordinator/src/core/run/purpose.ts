import { formatMessage, type Plan, type Request, type RequestKind, type Run } from '@drover/protocol'
import { needsApproval } from '../planner/requests.ts'

/** What a run is for: the request that it serves, upkeep beside an unfinished spec, or else the spec. */
export type RunKind = 'spec' | 'upkeep' | RequestKind

export const runKindOf = ({ requests, resolved }: Plan, open: readonly Request[]): RunKind =>
  open.find((request) => needsApproval(request) && requests.includes(request.id))?.kind ??
  (resolved.upkeep?.isAlone === true ? 'upkeep' : 'spec')

/** The tasks that approve plans automatically. Their failures are shown as findings of the cluster. */
export const POLICY_TASKS = [
  'repair',
  'catch-up',
  'os-updates',
  'renew-certificates',
  'auto-patch',
  'follow-addresses',
] as const
export type PolicyTask = (typeof POLICY_TASKS)[number]

/** Who started a run: a person or script, a policy of the spec, the rollout with this ID, or this template. */
export type RunOrigin = 'user' | PolicyTask | `${'rollout' | 'auto-patch' | 'template'}/${string}`

/** Whether `upgrade.autoPatch` started a run. Before 0.18.0, the origin had no rollout's ID. */
export const isAutoPatchRun = ({ origin }: { readonly origin: RunOrigin }): boolean =>
  origin === 'auto-patch' || origin.startsWith('auto-patch/')

/**
 * Upkeep, a drain, uncordon, reboot, shutdown or restore of volumes leaves the spec unfinished. Every other
 * run also applies whatever the spec still needs.
 */
export const appliesSpec = (kind: RunKind): boolean =>
  !['upkeep', 'drain', 'uncordon', 'reboot', 'shutdown', 'restore-volumes'].includes(kind)

/** Whether a run brings hosts to the resolved config, in all or in part. Such a run also serves a recovery. */
export const configuresHosts = (kind: RunKind): boolean => kind === 'upkeep' || appliesSpec(kind)

/**
 * A recovery interrupts any other run. A restore or a deletion mustn't be left halfway unless a person says
 * so.
 */
export const goesBeforeRecovery = (kind: RunKind | undefined): boolean =>
  kind === 'shutdown' || kind === 'restore' || kind === 'delete-cluster'

/**
 * Whether a new run becomes its cluster's spec run, whose state says if the spec is fully applied. An OS
 * update doesn't if the spec is already fully applied, so that cancelling the update doesn't mark the spec as
 * unfinished.
 */
export const becomesSpecRun = (kind: RunKind, current: Pick<Run, 'state'> | undefined): boolean =>
  kind === 'os-update' ? current !== undefined && current.state.kind !== 'done' : appliesSpec(kind)

/** Returns why the unfinished part of a cluster's spec run may not be applied automatically, or null. */
export const specHoldOf = (run: (Run & { readonly cluster: string }) | undefined): string | null => {
  if (run === undefined) return null
  const { id, state, cluster } = run
  const remedy = `review it with drover apply ${cluster}`
  if (state.kind === 'cancelled') return `that would continue run ${id}, which was cancelled: ${remedy}`
  if (state.kind === 'superseded')
    return `that would continue run ${id}, which run ${state.by} replaced: ${remedy}`
  if (state.kind === 'paused' || state.kind === 'asking')
    return `run ${id} has stopped: ${formatMessage(state.said)}`
  return state.kind === 'failed' && state.said.code === 'order.failed'
    ? `that would repeat the change of run ${id}, with which k3s didn't come up`
    : null
}
