// Continues what a recovery, a repair or an address move has interrupted. The plan is made again, because the
// cluster has changed.
import { createMessage, formatNameList, type HostId } from '@drover/protocol'
import { planDrain, planReboot, planUncordon } from '../../clusters/maintenance/plan-maintenance.ts'
import { planOsUpdate } from '../../clusters/maintenance/plan-os-update.ts'
import { approvePlan } from '../../clusters/plans/approve-plan.ts'
import { createRequestPlan, type StoredPlan } from '../../clusters/plans/create-plan.ts'
import { waitForLeftoverOrders } from '../../clusters/requests/plan-request.ts'
import { recoveryRequestOf } from '../../core/planner/requests.ts'
import { type ContinuableRequest, interruptedRunOf, isContinuable } from '../../core/run/interruptions.ts'
import { appliesSpec } from '../../core/run/purpose.ts'
import { commit } from '../../fleet/commit.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import { approvablePlan, planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'
import { readUnfinishedPlans } from './review-deletions.ts'

type Interrupted = RequestRow & ContinuableRequest

const interruptedRequestOf = (state: FleetState, cluster: string): Interrupted | undefined =>
  openRequests(state, cluster)
    .filter((request): request is Interrupted => isContinuable(request))
    .find((request) => interruptedRunOf(request) !== undefined)

/** Only a run of the spec serves a recovery, so a person's maintenance leaves it without a run. */
const unservedRecoveryOf = (state: FleetState, cluster: string) => {
  const run = state.runs.get(cluster)
  return run?.state.kind === 'done' && !appliesSpec(run.kind)
    ? recoveryRequestOf({ requests: openRequests(state, cluster) })
    : undefined
}

export const isContinuationDue = ({ state }: PolicyDeps, { name }: ClusterRow): boolean =>
  (unservedRecoveryOf(state, name) ?? interruptedRequestOf(state, name)) !== undefined &&
  mayGoAhead(state, name, 'needs-no-goal')

/** A host that has booted since the request has had its reboot. */
const remainingHostsOf = (
  { hosts }: FleetState,
  { resolved }: ClusterRow,
  request: Interrupted,
): readonly HostId[] => {
  const all =
    request.kind === 'reboot'
      ? request.params.hosts.filter(({ id, boot }) => hosts.get(id)?.facts?.boot === boot)
      : request.params.hosts
  return all.map((one) => (typeof one === 'string' ? one : one.id)).filter((id) => id in resolved.roles)
}

const planAgain = (context: PolicyDeps, cluster: ClusterRow, request: Interrupted): Promise<StoredPlan> => {
  const options = { by: request.askedBy, hosts: remainingHostsOf(context.state, cluster, request) }
  if (request.kind === 'drain') return planDrain(context, cluster, options)
  if (request.kind === 'uncordon') return planUncordon(context, cluster, options)
  if (request.kind === 'os-update') {
    const hosts = options.hosts.map((id) => hostNameOf(context.state, id))
    return planOsUpdate(context, cluster, { ...options, hosts, install: request.params.install })
  }
  const { hosts, timeoutMinutes, inWindow = false } = request.params
  return planReboot(context, cluster, {
    ...options,
    timeoutMinutes,
    inWindow,
    drain: hosts.some(({ evicts }) => evicts),
  })
}

const continueRequest = async (
  context: PolicyDeps,
  cluster: ClusterRow,
  request: Interrupted,
): Promise<void> => {
  const { state } = context
  // A restored database doesn't know whether the request was finished or cancelled since.
  const isOutdated = request.askedAt < (state.recovery.restore?.since ?? 0)
  if (isOutdated || remainingHostsOf(state, cluster, request).length === 0) {
    const reason = isOutdated ? "the coordinator's database was restored" : 'none of its hosts is left'
    return context.withLock(() => commit(context, { requests: [withdrawRequest(request, reason)] }))
  }
  const args = { kind: request.kind, run: interruptedRunOf(request) ?? '' }
  await planAndAutoApprove(context, cluster, {
    task: 'continue-requests',
    kind: request.kind,
    by: request.askedBy,
    startedMessage: createMessage('run.continues-request', args),
    plan: () => planAgain(context, cluster, request),
    precondition: () => (state.requests.has(request.id) ? null : 'it has been cancelled'),
  })
}

/** Throws the reason if a person has to look at it first. */
export const continueRequests = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const { state } = context
  const recovery = unservedRecoveryOf(state, cluster.name)
  const request = interruptedRequestOf(state, cluster.name)
  if (recovery === undefined) return request && continueRequest(context, cluster, request)
  await waitForLeftoverOrders(context, cluster.name)
  const by = recovery.askedBy
  const result = await approvablePlan(state, {
    plan: () => createRequestPlan(context, { cluster, requests: [], by }),
    approved: await readUnfinishedPlans(context, cluster.name),
  })
  if (typeof result === 'string') throw new Error(result)
  const run = await approvePlan(context, {
    row: result.row,
    hash: result.row.hash,
    by,
    origin: 'continue-requests',
  })
  const said = createMessage('run.continues-recovery', { hosts: formatNameList(recovery.params.hosts) })
  await context.emitEvent({ at: context.now(), cluster: cluster.name, run: run.id, said })
}
