import { type Action, type PlannerInput, formatMessage, type Request, type Run } from '@drover/protocol'
import {
  decideRound,
  type RunCompletion,
} from '../../../packages/coordinator/src/core/reconciler/decide-round.ts'
import { advanceConfig } from '../../../packages/coordinator/src/core/reconciler/advance-config.ts'
import { isMaintenanceRequest } from '../../../packages/coordinator/src/core/planner/maintenance/request.ts'
import { isRunActive } from '../../../packages/coordinator/src/core/run/run.ts'
import { findHostById } from './membership.ts'
import { plannerInputOf } from './observe.ts'
import { logEvent, type PlannerHarness, type HarnessCluster } from './harness.ts'

/** How long each step takes in the harness. */
const STEP_MS = 5_000

const send = (harness: PlannerHarness, cluster: HarnessCluster, action: Action): void => {
  cluster.open = [...cluster.open, { ...action, endedAt: null, endsAt: harness.now + STEP_MS }]
}

/**
 * When a plan has been fully executed, marks the requests that it served as done and frees the hosts that
 * left the cluster.
 */
const finishRun = (
  harness: PlannerHarness,
  cluster: HarnessCluster,
  { served, resolved }: RunCompletion,
): void => {
  cluster.requests = cluster.requests.map((request): Request => {
    if (!served.includes(request.id)) return request
    logEvent(harness, `${cluster.name}: request ${request.kind} done`)
    return { ...request, state: 'done' }
  })
  cluster.resolved = resolved ?? cluster.resolved
  for (const host of harness.hosts.values())
    if (host.cluster === cluster.name && resolved?.roles[host.id] === undefined) host.cluster = null
}

/** Logs a change in the state of the plan execution (run), unless the new state is `running` or `waiting`. */
const logRunState = (harness: PlannerHarness, cluster: HarnessCluster, before: Run | null): void => {
  const state = cluster.run?.state
  if (state === undefined || state.kind === before?.state.kind) return
  if (state.kind === 'running' || state.kind === 'waiting') return
  const left =
    'left' in state ? ` without ${state.left.map((id) => findHostById(harness, id)?.name).join(', ')}` : ''
  logEvent(
    harness,
    `${cluster.name}: run ${state.kind}${'said' in state ? `: ${formatMessage(state.said)}` : left}`,
  )
}

/** Runs the real reconciler once for a cluster. Returns true while work remains. */
export const reconcileHarnessCluster = (harness: PlannerHarness, cluster: HarnessCluster): boolean => {
  if (cluster.resolved === null) return false
  if (cluster.resolved.roleChanges !== undefined)
    cluster.resolved = advanceConfig(plannerInputOf(harness, cluster, cluster.resolved), true)
  const before = cluster.run
  const isIdle = before === null || !isRunActive(before) ? ({ isIdle: true } as const) : {}
  const observed = plannerInputOf(harness, cluster, cluster.resolved)
  // A reboot whose run has stopped gives way to the spec's rules, which uncordon its Nodes.
  const requests = observed.requests.filter((one) => !('isIdle' in isIdle && isMaintenanceRequest(one)))
  const input: PlannerInput = { ...observed, ...isIdle, requests }
  const decision = decideRound(input, before, cluster.plan)
  for (const action of decision.send) send(harness, cluster, action)
  Object.assign(cluster, { waiting: decision.waiting, run: decision.run })
  if (decision.end !== null) finishRun(harness, cluster, decision.end)
  logRunState(harness, cluster, before)
  const kind = cluster.run?.state.kind
  return cluster.open.length > 0 || kind === 'running' || kind === 'waiting'
}
