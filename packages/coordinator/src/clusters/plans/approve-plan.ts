import { isDeepStrictEqual } from 'node:util'
import { createMessage, DroverError, type Plan } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { Context, OperationDeps } from '../../fleet/context.ts'
import { becomesSpecRun, runKindOf, type RunOrigin } from '../../core/run/purpose.ts'
import { startRun } from '../../core/run/run.ts'
import { mayDisplaceBackups } from '../../core/volumes/spec-changes.ts'
import { startGracePeriods } from '../../backups/retention/grace-periods.ts'
import { newClusterUid, newId } from '../../system/ids.ts'
import type { GraceChange } from '../../store/backups/grace-periods.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { countPlanSteps, parsePlanRow, type PlanRow } from '../../store/plans.ts'
import { withdrawRequest } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import { secretId } from '../../store/secrets.ts'
import { highestRevisionOf } from '../../fleet/state/applied-revisions.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import { openRequests, openRunOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { assertNotSuperseded } from '../../fleet/leadership/supersede.ts'
import { tokensToGenerate } from './check-plan-tokens.ts'
import { hostsInPlan } from './create-plan.ts'
import { generateSecret } from '../../hosts/orders/secrets/order-secret.ts'
import {
  assertCurrent,
  assertLossesKnown,
  assertNoFatalFindings,
  assertNotShuttingDown,
  assertStillValid,
  assertUndecided,
} from './assert-approvable.ts'
import type { ClusterTarget } from '../../core/templates/target.ts'
import type { TargetChange } from '../../store/templates.ts'
import { handedOverAddonsOf } from '../../core/planner/addons/hand-over.ts'
import { type Consent, withConsent } from '../../core/volumes/claim-outcomes.ts'
import { withNamesTakenOver, nameChangesOf } from '../recovery/take-over-names.ts'
import { isNoOpPlan } from './no-op-plan.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { makeWayFor } from './other-runs.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'
import { newRequest } from '../requests/plan-request.ts'
import { refreshClaimsAtRisk } from './surroundings.ts'

type Deps = OperationDeps & Pick<Context, 'epoch'>

type Approval = {
  readonly row: PlanRow
  readonly hash: string
  readonly by: string
  readonly origin?: RunOrigin
  /** What the approver allows a recovery to do with volumes. Without it, nothing. */
  readonly consent?: Consent
  /** Called under the global lock; it throws to refuse the approval. */
  readonly check?: () => void
  /** Returns the cluster's new target, which is stored together with the run. */
  readonly target?: () => ClusterTarget
}

/**
 * Approves a plan and starts its run. Checks that the plan is still current, then commits the spec, the
 * resolved config and the run together.
 */
export const approvePlan = async (context: Deps, options: Approval): Promise<RunRow> => {
  await refreshClaimsAtRisk(context, options.row.cluster)
  return context.withLock(async () => {
    const { row, by, origin = 'user', consent = { isAdmin: false, startsEmpty: false } } = options
    assertNotSuperseded(context.state)
    if (row.hash !== options.hash) throw new DroverError('forecast.hash', "the hash doesn't match this plan")
    options.check?.()
    await assertUndecided(context, row.id)
    const plan = parsePlanRow(row)
    const kind = runKindOf(plan, openRequests(context.state, plan.cluster))
    if (kind !== 'shutdown') assertNotShuttingDown(context, plan)
    assertNoFatalFindings(plan)
    assertLossesKnown(context, plan, origin)
    assertCurrent(context, row)
    await assertStillValid(withNamesTakenOver(context, plan.cluster, plan.recovery), row, plan)
    const { run, changes } = await changesOf(context, {
      row,
      content: plan,
      by,
      kind,
      origin,
      consent,
    })
    const target = options.target?.() ?? context.state.targets.get(plan.cluster)
    await commit(context, { ...changes, targets: withHandOversArrived(target, plan) })
    clearFirewallTrials(context.state.trials, run.cluster)
    context.wake(run.cluster)
    return run
  })
}

/** Approves a plan that has nothing to do without a run, which makes its text the cluster's. */
export const savePlanText = (context: Deps, row: PlanRow, by: string): Promise<void> =>
  context.withLock(async () => {
    const { db, state, now } = context
    const plan = parsePlanRow(row)
    assertNotSuperseded(state)
    await assertUndecided(context, row.id)
    assertNoFatalFindings(plan)
    assertCurrent(context, row)
    const { written } = await readPlanMetadata(db, row.id)
    if (written === null || !state.clusters.has(row.cluster) || !isNoOpPlan(state, plan))
      throw new DroverError(
        'resource.conflict',
        `this plan isn't just a change of the spec's text: review it with drover describe plan ${row.id}`,
      )
    await commit(context, { approvals: [{ id: row.id, by, at: now() }] })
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

const withHandOversArrived = (
  target: ClusterTarget | undefined,
  { cluster, spec }: Plan,
): readonly TargetChange[] => {
  if (target === undefined) return []
  const arrived = new Set(handedOverAddonsOf(spec).map(({ name }) => name))
  return [
    { cluster, target: { ...target, handOvers: target.handOvers.filter((name) => !arrived.has(name)) } },
  ]
}

type ApprovedPlan = Pick<RunRow, 'kind' | 'origin'> & {
  readonly row: PlanRow
  readonly content: Plan
  readonly by: string
  readonly consent: Consent
}

/** Everything that an approval changes. */
type ApprovalResult = { readonly run: RunRow; readonly changes: Changes }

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
  // Upkeep beside an unfinished spec doesn't apply that, so it doesn't replace one that is unknown.
  const last = resolved.upkeep?.isAlone === true ? before.revision : highestRevisionOf(state, before)
  const revision = keepsSpec ? before.revision : last + 1
  return { ...before, revision, generation: before.generation + 1, spec, resolved }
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

type Succession = Required<Pick<Changes, 'hosts' | 'settings'>>

/** If a plan puts a template's cluster on a new box, that box gets the labels of the old one. */
const boxSuccessionOf = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { cluster, resolved }: Plan,
): Promise<Succession> => {
  const before = state.clusters.get(cluster)?.resolved
  const dead = before?.template && state.hosts.get(before.seed)
  const successor = state.hosts.get(resolved.seed)
  if (dead === undefined || successor === undefined || Object.hasOwn(resolved.roles, dead.id))
    return { hosts: [], settings: [] }
  return {
    hosts: [{ ...successor, labels: { ...successor.labels, ...dead.labels }, admittedBy: undefined }],
    settings: await inheritedOperatorLabels(db, successor.id, { from: [successor.id, dead.id] }),
  }
}

/** Returns what the approval of a recovery stores besides its run. */
const recoveryChangesOf = async (
  context: Pick<Context, 'db' | 'state'>,
  { recovery, cluster }: Plan,
  { run, consent }: { readonly run: RunRow; readonly consent: Consent },
): Promise<Required<Pick<Changes, 'hosts' | 'settings' | 'requests'>>> => {
  if (recovery === undefined) return { hosts: [], settings: [], requests: [] }
  const params = {
    ...recovery,
    claims: recovery.claims.map((one) => withConsent(one, cluster, consent)),
    // Only an admin's approval covers the claims that the plan couldn't list.
    isListed: recovery.isListed || !consent.isAdmin,
  }
  const request = newRequest('recover', { name: cluster }, { params, by: run.approvedBy, now: run.startedAt })
  return { ...(await nameChangesOf(context, recovery.reinstalled)), requests: [request] }
}

const changesOf = async (context: Deps, options: ApprovedPlan): Promise<ApprovalResult> => {
  const { row, content: plan, by, kind, origin, consent } = options
  const { cluster } = plan
  const now = context.now()
  const run: RunRow = {
    ...startRun(newId('run'), row.id),
    cluster,
    kind,
    origin,
    approvedBy: by,
    startedAt: now,
    endedAt: null,
    planned: countPlanSteps(plan),
  }
  const specRun = becomesSpecRun(kind, context.state.specRuns.get(cluster)) ? { specRun: run.id } : {}
  const tokens = await tokensToGenerate(context, plan)
  const secrets = tokens.map((name) => generateSecret(context, secretId(cluster, name)))
  const succession = await boxSuccessionOf(context, plan)
  const recovery = await recoveryChangesOf(context, plan, { run, consent })
  const others = await makeWayFor(context, run, plan)
  const changes: Changes = {
    approvals: [{ id: row.id, by, at: now }],
    secrets: await Promise.all(secrets),
    hosts: [...withoutAdmissions(context.state, plan), ...succession.hosts, ...recovery.hosts],
    settings: [...succession.settings, ...recovery.settings],
    clusters: [{ ...approvedCluster(context, plan), ...specRun }],
    gracePeriods: gracePeriodsFor(context, plan),
    runs: [...others.runs, run],
    orders: others.orders,
    requests: [...others.requests, ...recovery.requests],
    // The time limits of the run's waits begin now, however long the cluster has been waiting already.
    waits: [{ cluster, since: new Map() }],
    events: [createMessage('run.started', { forecast: row.id, who: by }), ...others.messages].map((said) => ({
      at: now,
      cluster,
      run: run.id,
      said,
    })),
  }
  return { run, changes }
}
