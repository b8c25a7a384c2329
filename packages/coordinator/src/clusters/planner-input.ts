import type { PlannerInput, Request } from '@drover/protocol'
import { pendingVolumeRestoreOf } from '../backups/volumes/pending-restore.ts'
import { volumeProgressOf } from '../backups/volumes/run-progress.ts'
import { maintenanceRequestOf } from '../core/planner/maintenance/request.ts'
import { awaitedOrders, deletionRequestOf } from '../core/planner/requests.ts'
import { openOrders } from './open-orders.ts'
import { withMaintenanceFacts, withRemovalFacts, withShutdownFacts } from './maintenance/maintenance-facts.ts'
import { buildPlannerView, type HostScope } from '../fleet/state/planner-view.ts'
import type { Context } from '../fleet/context.ts'
import { volumeRestoreRequestOf } from '../core/planner/restore/restore-volumes.ts'
import type { RunRow } from '../store/runs.ts'
import { shutdownRequestOf } from '../core/planner/maintenance/shut-down.ts'
import { volumesDeletedWith } from './volumes/backup-notes.ts'
import { namesOf } from '../core/planner/cluster-state/names.ts'
import { volumesOf } from '../backups/volumes/volume-state.ts'
import type { Claim } from '@drover/protocol/volumes'
import { hostOfClaim } from '../backups/volumes/volume-status.ts'

type InputOptions = Pick<PlannerInput, 'spec' | 'resolved'> & {
  readonly hosts?: HostScope
  readonly requests?: readonly Request[]
}

const withVolumeProgress = (input: PlannerInput, run: RunRow | undefined): PlannerInput => {
  const { view, now } = input
  const answered = { value: volumeProgressOf(run), seenAt: now }
  return { ...input, view: { ...view, facts: { ...view.facts, answered } } }
}

/** The dead host whose volumes are restored will never report on its last steps. */
const withoutOrdersOfDeadHosts = (input: PlannerInput): PlannerInput => ({
  ...input,
  open: input.open.filter(
    ({ host, kind }) => input.view.hosts[host]?.online.value === true || kind.startsWith('volume.'),
  ),
})

/** Builds the planner's input from a cluster's spec, its resolved config and the current state. */
export const buildPlannerInput = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  cluster: string,
  { spec, resolved, hosts = 'members', requests = [] }: InputOptions,
): PlannerInput => {
  const input = {
    now: now(),
    spec,
    resolved,
    view: buildPlannerView(state, { cluster, hosts, now: now() }),
    requests,
    open: awaitedOrders(openOrders(state, cluster), requests),
    waiting: Object.fromEntries(state.waiting.get(cluster) ?? []),
    ...pendingVolumeRestoreOf(state, { spec, resolved }),
    ...claimsAtRiskOf({ state, now }, cluster, requests),
  }
  const run = state.runs.get(cluster)
  if (volumeRestoreRequestOf(input) !== undefined)
    return withVolumeProgress(withoutOrdersOfDeadHosts(input), run)
  if (shutdownRequestOf(input) !== undefined) return withShutdownFacts(state, input)
  const maintenance = maintenanceRequestOf(input)
  if (maintenance !== undefined) return withMaintenanceFacts(state, input, maintenance.askedAt)
  return withRemovalFacts(state, withVolumeProgress(input, run), 0)
}

const claimsAtRiskOf = (
  context: Pick<Context, 'state' | 'now'>,
  name: string,
  requests: readonly Request[],
): Pick<PlannerInput, 'claimsAtRisk'> => {
  const cluster = context.state.clusters.get(name)
  const deletion = deletionRequestOf({ requests })?.params
  if (cluster === undefined || deletion === undefined || deletion.release === true) return {}
  const { claims, read } = volumesOf(context.state, cluster)
  const isSpared = (claim: Claim): boolean =>
    deletion.without.some((id) => id === hostOfClaim(context.state, cluster, claim)?.id)
  // Until a server has listed the claims, only their backups and the hosts' folders show them.
  const names =
    claims === null
      ? namesOf(volumesDeletedWith(context, cluster, deletion.without))
      : [...claims].filter(([, claim]) => claim.volume !== null && !isSpared(claim)).map(([claim]) => claim)
  return { claimsAtRisk: { names, isComplete: read?.error === null } }
}
