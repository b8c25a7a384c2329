import { isDeepStrictEqual } from 'node:util'
import { createMessage, DroverError, type HostId, type Plan } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { approvalKeyOf } from '../../core/reconciler/check-approval.ts'
import { buildPlan } from '../../core/reconciler/build-plan.ts'
import { needsApproval } from '../../core/planner/requests.ts'
import { becomesSpecRun, type RunKind, type RunOrigin } from '../../core/run/purpose.ts'
import { compactRun, transitionRun } from '../../core/run/run.ts'
import { mayDisplaceBackups } from '../../core/volumes/spec-changes.ts'
import { startGracePeriods } from '../../backups/grace-periods.ts'
import { newClusterUid, newId } from '../../system/ids.ts'
import type { GraceChange } from '../../store/backups/grace-periods.ts'
import type { Changes } from '../../store/changes.ts'
import { type ClusterRow, planBaseVersionOf } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { countPlanSteps, parsePlanRow, type PlanRow, readRunIdOfPlan } from '../../store/plans.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import { secretId } from '../../store/secrets.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import { clusterOfHost, openRequests, openRunOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { assertNotSuperseded } from '../../fleet/leadership/supersede.ts'
import { tokensToGenerate } from './check-plan-tokens.ts'
import { assertSecretsStored } from './plan-secrets.ts'
import { hostsInPlan } from './create-plan.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { supersedeQueuedOrders } from '../../hosts/orders/dispatch.ts'
import { generateSecret } from '../../hosts/orders/secrets/order-secret.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/**
 * Whether another plan for the cluster was approved after this one was created. An approval stores the plan's
 * whole spec and resolved config, so approving this one would undo the other.
 */
export const isPlanOutOfDate = ({ clusters, runs }: FleetState, plan: PlanRow): boolean => {
  const cluster = clusters.get(plan.cluster)
  if (plan.base !== null && plan.base !== planBaseVersionOf(cluster)) return true
  // Compare timestamps only if revisions can't be compared: Drover 0.1.0 stored the plan without one, or the
  // cluster was created and deleted meanwhile.
  return (
    (plan.base === null || cluster === undefined) &&
    (runs.get(plan.cluster)?.startedAt ?? 0) > plan.created_at
  )
}

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'log' | 'epoch'>

type Approval = {
  readonly row: PlanRow
  readonly hash: string
  readonly by: string
  readonly origin?: RunOrigin
  /** Called under the global lock; it throws to refuse the approval. */
  readonly check?: () => void
}

/**
 * Approves a plan and starts its run. Checks that the plan is still current, then commits the spec, the
 * resolved config and the run together.
 */
export const approvePlan = (context: Deps, options: Approval): Promise<RunRow> =>
  context.withLock(async () => {
    const { row, by, origin = 'user' } = options
    assertNotSuperseded(context.state)
    if (row.hash !== options.hash) throw new DroverError('forecast.hash', "the hash doesn't match this plan")
    options.check?.()
    await assertUndecided(context, row.id)
    const plan = parsePlanRow(row)
    const kind = runKindOf(context, plan)
    if (kind !== 'shutdown') assertNotShuttingDown(context, plan)
    assertNoFatalFindings(plan)
    assertCurrent(context, row)
    await assertStillValid(context, row, plan)
    const { run, replaced, changes } = await changesOf(context, { row, content: plan, by, kind, origin })
    await commit(context, changes)
    if (replaced !== null)
      context.log.info({ run: replaced.id, cluster: run.cluster }, 'run replaced by a newer approval')
    clearFirewallTrials(context.state.trials, run.cluster)
    context.wake(run.cluster)
    return run
  })

/** Discards a plan and withdraws the requests that it would have executed. */
export const discardPlan = (context: Deps, row: PlanRow, by: string): Promise<void> =>
  context.withLock(async () => {
    await assertUndecided(context, row.id)
    const { requests } = parsePlanRow(row)
    const planRequests = openRequests(context.state, row.cluster).filter(({ id }) => requests.includes(id))
    const isApproved = openRunOf(context.state, row.cluster) !== null
    await commit(context, {
      discards: [{ id: row.id, by }],
      // Keep the requests while a run is open, because that run may be executing one of them.
      requests: isApproved
        ? []
        : planRequests.map((request) => withdrawRequest(request, `${by} has discarded its plan`)),
    })
  })

const runKindOf = ({ state }: Deps, { cluster, requests }: Plan): RunKind =>
  openRequests(state, cluster).find((request) => needsApproval(request) && requests.includes(request.id))
    ?.kind ?? 'spec'

type ApprovedPlan = Pick<RunRow, 'kind' | 'origin'> & {
  readonly row: PlanRow
  readonly content: Plan
  readonly by: string
}

/** Everything that an approval changes. `replaced` is the previously open run, if any. */
type ApprovalResult = { readonly run: RunRow; readonly replaced: RunRow | null; readonly changes: Changes }

const approvedCluster = ({ state, now }: Deps, plan: Plan): ClusterRow => {
  const before = state.clusters.get(plan.cluster)
  const { cluster: name, spec, resolved } = plan
  if (before === undefined)
    return {
      name,
      uid: newClusterUid(name),
      revision: 1,
      generation: 1,
      spec,
      resolved,
      createdAt: now(),
    }
  const keepsSpec = plan.requests.length > 0 && isDeepStrictEqual(before.spec, spec)
  const revision = before.revision + (keepsSpec ? 0 : 1)
  return { ...before, revision, generation: before.generation + 1, spec, resolved }
}

/**
 * Withdraws the open requests that need approval and aren't part of this plan. A shutdown keeps those of
 * other kinds, for the run that it interrupts.
 */
const withdrawOtherRequests = ({ state }: Deps, plan: Plan, kind: RunKind): readonly RequestRow[] =>
  openRequests(state, plan.cluster)
    .filter((request) => needsApproval(request) && !plan.requests.includes(request.id))
    .filter((request) => kind !== 'shutdown' || request.kind === kind)
    .map((request) => withdrawRequest(request, 'another plan has been approved'))

/** Ends the open run. A shutdown only interrupts it, and `track-shutdown.ts` opens it again. */
const makeWayFor = (run: RunRow, open: RunRow): RunRow => {
  const isInterrupted = run.kind === 'shutdown' && open.kind !== 'shutdown'
  const next = transitionRun(
    open,
    isInterrupted ? { kind: 'interrupted' } : { kind: 'superseded', by: run.id },
  )
  return compactRun({ ...open, ...next, endedAt: run.startedAt })
}

/**
 * Clears the admission of the plan's hosts, because an admission is valid for only one cluster. Otherwise a
 * template would recreate a cluster after its deletion.
 */
const withoutAdmissions = ({ hosts }: FleetState, plan: Plan): readonly HostRow[] =>
  hostsInPlan(plan).flatMap((id) => {
    const host = hosts.get(id)
    return host?.admittedBy === undefined ? [] : [{ ...host, admittedBy: undefined }]
  })

const gracePeriodsFor = (context: Deps, { cluster, spec }: Plan): readonly GraceChange[] => {
  const before = context.state.clusters.get(cluster)
  return before === undefined
    ? []
    : startGracePeriods(context, before, (kind) => mayDisplaceBackups(kind, before.spec, spec))
}

const changesOf = async (context: Deps, options: ApprovedPlan): Promise<ApprovalResult> => {
  const { row, content: plan, by, kind, origin } = options
  const { cluster } = plan
  const now = context.now()
  const run: RunRow = {
    id: newId('run'),
    cluster,
    planId: row.id,
    state: { kind: 'running' },
    attempts: {},
    kind,
    origin,
    approvedBy: by,
    startedAt: now,
    endedAt: null,
    planned: countPlanSteps(plan),
  }
  const last = context.state.runs.get(cluster)
  const open = openRunOf(context.state, cluster)
  const replaced = open && makeWayFor(run, open)
  const specRun = becomesSpecRun(kind, context.state.specRuns.get(cluster)) ? { specRun: run.id } : {}
  const tokens = await tokensToGenerate(context, plan)
  const secrets = tokens.map((name) => generateSecret(context, secretId(cluster, name)))
  const changes: Changes = {
    approvals: [{ id: row.id, by, at: now }],
    secrets: await Promise.all(secrets),
    hosts: withoutAdmissions(context.state, plan),
    clusters: [{ ...approvedCluster(context, plan), ...specRun }],
    gracePeriods: gracePeriodsFor(context, plan),
    runs: [...(replaced === null ? [] : [replaced]), run],
    orders: last === undefined ? [] : supersedeQueuedOrders(context, last, run.id),
    requests: withdrawOtherRequests(context, plan, kind),
    // The time limits of the run's waits begin now, however long the cluster has been waiting already.
    waits: [{ cluster, since: new Map() }],
    events: [
      { at: now, cluster, run: run.id, said: createMessage('run.started', { forecast: row.id, who: by }) },
    ],
  }
  return { run, replaced, changes }
}

/**
 * A plan can be approved or discarded only once. This is read from the database under the lock, because the
 * caller's row may predate another approval.
 */
const assertUndecided = async ({ db }: Deps, id: string): Promise<void> => {
  const run = await readRunIdOfPlan(db, id)
  if (run !== null)
    throw new DroverError('resource.conflict', `this plan has already been approved, as run ${run}`)
  const { discardedBy } = await readPlanMetadata(db, id)
  if (discardedBy !== null)
    throw new DroverError('resource.conflict', `${discardedBy} has discarded this plan`)
}

const assertNotShuttingDown = ({ state }: Deps, { cluster }: Plan): void => {
  if (!mayGoAhead(state, cluster, 'approval'))
    throw new DroverError(
      'resource.conflict',
      `${cluster} is shutting down: stop that first with drover cancel ${state.runs.get(cluster)?.id ?? ''}`,
    )
}

const assertNoFatalFindings = (plan: Plan): void => {
  const fatal = plan.findings.filter((finding) => finding.level === 'fatal').length
  if (fatal > 0)
    throw new DroverError(
      'forecast.fatal',
      `the plan has ${String(fatal)} ${fatal === 1 ? 'error' : 'errors'}`,
    )
}

/**
 * Throws if the cluster has changed since the plan was made. With the commit that follows under the same
 * lock, which increments the cluster's generation, this forms a compare-and-swap.
 */
const assertCurrent = ({ state }: Deps, row: PlanRow): void => {
  if (!isPlanOutOfDate(state, row)) return
  const run = state.runs.get(row.cluster)
  throw new DroverError(
    'forecast.stale',
    run === undefined
      ? `cluster ${row.cluster} has changed since this plan was made`
      : `${run.approvedBy} has approved another plan for ${row.cluster} since this one was made (run ${run.id})`,
  )
}

/** A plan that turns out to be stale stops awaiting approval, or the status would go on advising it. */
const assertStillValid = async (context: Deps, { id }: PlanRow, plan: Plan): Promise<void> => {
  try {
    await assertSecretsStored(context, plan)
    assertHostsAvailable(context, plan)
    assertSameActions(context, plan)
  } catch (error) {
    if (error instanceof DroverError && error.code === 'forecast.stale')
      await commit(context, { stalePlans: [id] })
    throw error
  }
}

const assertHostsAvailable = (context: Deps, plan: Plan): void => {
  for (const id of hostsInPlan(plan)) {
    const other = clusterOfHost(context.state, id)
    if (other !== null && other.name !== plan.cluster) {
      throw new DroverError(
        'forecast.stale',
        `${hostNameOf(context.state, id)} has been given to cluster ${other.name} in the meantime`,
      )
    }
    if (!context.state.hosts.has(id))
      throw new DroverError('forecast.stale', `host ${id} has been removed in the meantime`)
  }
}

/** Plans again with the plan's own resolved config, and throws if the actions differ from those the user saw. */
const assertSameActions = (context: Deps, plan: Plan): void => {
  const requests = openRequests(context.state, plan.cluster).filter((request) =>
    plan.requests.includes(request.id),
  )
  if (requests.length < plan.requests.length)
    throw new DroverError('forecast.stale', 'the request behind this plan is no longer open')
  // Include hosts that were declared lost: they have no role, but the plan cleans up any that have come back.
  const involved = [...hostsInPlan(plan), ...(Object.keys(plan.resolved.lost ?? {}) as HostId[])]
  const input = buildPlannerInput(context, plan.cluster, { ...plan, hosts: involved, requests })
  const members: Record<string, unknown> = {}
  for (const id of involved) if (input.view.hosts[id] !== undefined) members[id] = input.view.hosts[id]
  const replanned = buildPlan({
    ...input,
    view: { ...input.view, hosts: members as typeof input.view.hosts },
  })
  if (actionKeysOf(replanned) !== actionKeysOf(plan))
    throw new DroverError('forecast.stale', 'the hosts have changed since this plan was made')
}

const actionKeysOf = (plan: Plan): string =>
  plan.phases
    .flatMap((phase) => phase.lines.map((line) => approvalKeyOf(line.action)))
    .toSorted()
    .join('\n')
