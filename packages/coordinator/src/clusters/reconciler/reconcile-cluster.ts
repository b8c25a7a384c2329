import { isDeepStrictEqual } from 'node:util'
import type { ActionHistory, Plan, PlannerInput } from '@drover/protocol'
import type { ChangeDeps, CommitDeps, Context, OrderDeps, PlanningDeps } from '../../fleet/context.ts'
import type { RoundDecision } from '../../core/reconciler/decide-round.ts'
import {
  approvedRequests,
  isSnapshotRestored,
  needsApproval,
  restoreRequestOf,
} from '../../core/planner/requests.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readPlan } from '../../store/plans.ts'
import type { RunRow } from '../../store/runs.ts'
import { memberHostsOf, openRequests, openRunOf, openRunsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { requestHealthChecks } from '../../hosts/queries/request-reports.ts'
import { requestFirewallProbes } from './firewall/request-probes.ts'
import { executePlanningRound } from './execute-round.ts'
import { reconcileBackups } from './reconcile-backups.ts'
import { recordWorkloads, withWorkloads } from '../workloads/watch.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { awaitsFreshClaims, decideOnFreshFacts, watchAwaitedFacts } from './await-facts.ts'
import { restrictStepsAfterDbRestore } from './restrict-round.ts'
import { findSuperseded, isSuperseded } from '../../fleet/state/recovery.ts'
import { isAwaitingServers } from '../../failover/takeover/await-servers.ts'
import type { OrderRow } from '../../store/orders.ts'
import { commit } from '../../fleet/commit.ts'
import { advanceConfig } from '../../core/reconciler/advance-config.ts'
import { withUpkeepFirst } from '../../core/planner/cluster-state/record.ts'
import { withdrawRequest } from '../../store/requests.ts'
import { type HostRow, readHosts } from '../../store/hosts.ts'
import { nodesWithoutHost } from '../hostless-nodes.ts'
import { removedHostName } from '../../fleet/state/host-name.ts'
import { mayGoAhead, reconciledAtOf } from '../../fleet/state/activity.ts'
import { appliesSpec } from '../../core/run/purpose.ts'
import { isRunActive } from '../../core/run/run.ts'
import { awaitsEvacuationCheck, evacuationInputOf } from '../../backups/evacuation/check-hosts.ts'
import { VOLUMES_TASK } from '../../backups/volumes/volume-state.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { storeAppliedBindings } from './store-applied-bindings.ts'
import { planAgain } from './plan-again.ts'
import { trackShutdown } from './track-shutdown.ts'
import { catchUpRecord } from './catch-up-record.ts'
import { continueStoppedRun } from './continue-stopped-run.ts'

/**
 * A host with a k3s that Drover didn't install may have been joined by hand, so Drover must not delete its
 * Node.
 */
const hasOwnK3s = ({ inventory, facts }: HostRow): boolean =>
  (inventory.sections.state?.foreignK3s.length ?? 0) > 0 && (facts?.value.facts.claim ?? null) === null

const isNamed = ({ id, name: stored }: HostRow, name: string): boolean =>
  stored === name || stored === removedHostName({ id, name })

/**
 * Whether a Node belonged to a host. The spec may no longer have a former member's `nodeName`, so the host's
 * full hostname, which is the usual value, matches too.
 */
const hadNode = ({ spec: { nodes = {} } }: PlannerInput, host: HostRow, node: string): boolean =>
  isNamed(host, node) ||
  (node.includes('.') && host.hostname.toLowerCase() === node) ||
  Object.entries(nodes).some(([name, { nodeName }]) => nodeName === node && isNamed(host, name))

/**
 * Adds to the planner's input the Nodes that a restore brought back for hosts that are no longer members,
 * including removed hosts. Nodes of machines that Drover never knew are left alone.
 */
const withStaleNodes = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  input: PlannerInput,
): Promise<PlannerInput> => {
  const cluster = state.clusters.get(input.spec.cluster)
  if (cluster === undefined || restoreRequestOf(input) === undefined || !isSnapshotRestored(input))
    return input
  const nodes = nodesWithoutHost(state, cluster)
  if (nodes.length === 0) return input
  const hosts = (await readHosts(db)).toSorted((a, b) => b.enrolledAt - a.enrolledAt)
  const staleNodes = nodes.flatMap(({ name, etcdIsVoter }) => {
    const stored = hosts.find(
      (host) => input.resolved.roles[host.id] === undefined && hadNode(input, host, name),
    )
    if (stored === undefined || hasOwnK3s(state.hosts.get(stored.id) ?? stored)) return []
    return [{ host: stored.id, node: name, role: etcdIsVoter === undefined ? 'agent' : 'server' } as const]
  })
  return { ...input, staleNodes }
}

const REQUEST_TIMEOUT_MS = 600_000

/**
 * Withdraws kubeconfig and snapshot requests that no server has answered for 10 minutes, because the
 * requester has given up by then.
 */
const withdrawUnansweredRequests = async (context: CommitDeps, cluster: string): Promise<void> => {
  const before = context.now() - REQUEST_TIMEOUT_MS
  const { state } = context
  const inFlight = new Set(
    state.orders
      .where('cluster', cluster)
      .filter((order) => order.endedAt === null)
      .map((order) => order.request),
  )
  const unanswered = openRequests(state, cluster).filter(
    (row) => !needsApproval(row) && row.askedAt <= before && !inFlight.has(row.id),
  )
  const message = 'no server has answered within 10 minutes'
  await commit(context, { requests: unanswered.map((row) => withdrawRequest(row, message)) })
}

/** Stores the progress of role changes and upkeep, and returns the cluster as it is now. */
const storeProgress = async (
  context: CommitDeps & PlanningDeps,
  name: string,
): Promise<ClusterRow | undefined> => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined || (cluster.resolved.roleChanges ?? cluster.resolved.upkeep) === undefined)
    return cluster
  const run = activeRunOf(context.state, name)
  const advanced = advanceConfig(
    buildPlannerInput(context, name, cluster),
    run !== null && appliesSpec(run.kind),
  )
  if (advanced !== cluster.resolved) await commit(context, { clusters: [{ ...cluster, resolved: advanced }] })
  return context.state.clusters.get(name)
}

const attemptOf = ({ attempt, state }: OrderRow, before: ActionHistory | undefined): ActionHistory => {
  const isRefused = state.kind === 'failed' || state.kind === 'refused'
  return { sent: attempt, said: isRefused ? state.message : (before?.said ?? null) }
}

/** Returns the attempt count and last error of a cluster's recently sent actions, by action key. */
const recentAttemptsOf = ({ orders }: FleetState, cluster: string): NonNullable<PlannerInput['tried']> => {
  const tried: Record<string, ActionHistory> = {}
  for (const order of orders.where('cluster', cluster))
    tried[order.actionKey] = attemptOf(order, tried[order.actionKey])
  return tried
}

type Deps = ChangeDeps &
  OrderDeps &
  Pick<Context, 'backups' | 'uploads' | 'dial' | 'pendingQueries' | 'hostWaitTimeoutMs' | 'emitEvent'>

/**
 * Reconciles a cluster once: reads the state, runs the planner, commits its decisions and sends the steps to
 * the hosts.
 */
export const reconcileCluster = async (context: Deps, name: string): Promise<void> => {
  const { state } = context
  if (isSuperseded(state))
    return void state.plans.set(name, { actions: [], waits: [], findings: findSuperseded(state) })
  const open = openRunsOf(state, name).length
  await planAndExecute(context, name)
  // A run that has returned to the front counts as at work until its first round, and would refuse a command.
  if (open > 1 && openRunsOf(state, name).length < open) await planAndExecute(context, name)
}

/** A run sends no step while its plan is out of date. */
const activeRunOf = (state: FleetState, cluster: string): RunRow | null => {
  const run = openRunOf(state, cluster)
  return run !== null && isRunActive(run) && run.changedHosts === undefined ? run : null
}

/** Brings a cluster and its run in front up to date, and returns the cluster. */
const prepareRound = async (context: Deps, name: string): Promise<ClusterRow | undefined> => {
  if (activeRunOf(context.state, name) === null) await catchUpRecord(context, name)
  await storeAppliedBindings(context, name)
  const cluster = await storeProgress(context, name)
  if (cluster === undefined) return undefined
  await withdrawUnansweredRequests(context, name)
  reconciledAtOf(context.state).set(name, context.now())
  await trackShutdown(context, cluster)
  await continueStoppedRun(context, cluster)
  await planAgain(context, name)
  return context.state.clusters.get(name)
}

const planAndExecute = async (context: Deps, name: string): Promise<void> => {
  const cluster = await prepareRound(context, name)
  if (cluster === undefined) return
  const run = activeRunOf(context.state, name)
  if (run === null) context.state.cache.approved.delete(name)
  const plan = run === null ? null : await approvedPlanOf(context, run)
  const observed = await withStaleNodes(context, {
    ...inputOf(context, cluster, plan),
    ...evacuationInputOf(context, cluster, run),
  })
  if (observed.claimsAtRisk !== undefined && awaitsFreshClaims(context, cluster)) return
  const decided = decideOnFreshFacts(context, await withWorkloads(context, observed, { cluster, run }), {
    run,
    plan,
  })
  // The servers' reports wake the loop again.
  if (decided === null) return
  const { input } = decided
  const decision = await restrictStepsAfterDbRestore(context, cluster, decided.decision)
  recordRound(context, name, decision)
  await recordWorkloads(context, input, decision)
  await executePlanningRound(context, { cluster, run, decision })
  if (awaitsEvacuationCheck(context.state, name)) wakeTask(context.state, VOLUMES_TASK)
  watchAwaitedFacts(context, input, decision)
  checkHealthAfterRun(context, name, decision)
  // What follows the end of a shutdown must not wait for the next poll.
  if (run?.kind === 'shutdown') await trackShutdown(context, cluster)
  if (mayUploadBackups(context, name)) await reconcileBackups(context, cluster)
  if (run !== null) await requestFirewallProbes(context, withUpkeepFirst(input))
}

/**
 * Stores a round's result. If an idle cluster's result is unchanged, the old object is kept so that the
 * cluster's cached views stay valid.
 */
const recordRound = ({ state: { plans } }: Deps, name: string, { run, round }: RoundDecision): void => {
  if (run !== null || !isDeepStrictEqual(plans.get(name), round)) plans.set(name, round)
}

/** A run stands still while a recovered coordinator awaits the servers. */
const mayUploadBackups = ({ state }: Deps, name: string): boolean =>
  mayGoAhead(state, name, 'side-work') || isAwaitingServers(state, name)

/** Asks for fresh health checks when a run ends, so that the status doesn't wait for their next turn. */
const checkHealthAfterRun = (context: Deps, name: string, { end, run }: RoundDecision): void => {
  const cluster = context.state.clusters.get(name)
  if (cluster !== undefined && end !== null && run?.state.kind === 'done')
    requestHealthChecks(context, memberHostsOf(context.state, cluster.resolved.roles))
}

/** Returns a run's plan. It is cached, because it may be large and never changes. */
const approvedPlanOf = async ({ db, state: { cache } }: Deps, run: RunRow): Promise<Plan> => {
  const cached = cache.approved.get(run.cluster)
  if (cached?.id === run.planId) return cached.content
  const content = await readPlan(db, run.planId)
  cache.approved.set(run.cluster, { id: run.planId, content })
  return content
}

const inputOf = (context: Deps, cluster: ClusterRow, plan: Plan | null): PlannerInput => {
  const { name, uid, spec, resolved } = cluster
  const isPowerBack = (context.state.shutdowns.get(uid)?.returnBy ?? null) !== null
  const requests = approvedRequests(openRequests(context.state, name), plan)
  const input = buildPlannerInput(context, name, { spec, resolved, requests })
  return {
    ...input,
    tried: recentAttemptsOf(context.state, name),
    ...(plan === null ? { isIdle: true } : {}),
    ...(isPowerBack ? { isPowerBack } : {}),
  }
}
