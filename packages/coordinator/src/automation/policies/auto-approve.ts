import { type Action, formatMessage, type Message, type Plan, REMEDIES, remedyFor } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { isApplicationCondition } from '../../core/health/application-problems.ts'
import { isTrue } from '../../core/health/verdict.ts'
import { findLostAccess } from '../../core/planner/firewall/check-admin-access.ts'
import { currentHealth } from '../../health/cluster-health.ts'
import type { Context, OperationDeps } from '../../fleet/context.ts'
import { appliesSpec, type PolicyTask, type RunKind, runKindOf, specHoldOf } from '../../core/run/purpose.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findUnknownRevisionHold } from '../../fleet/state/holds.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { approvePlan } from '../../clusters/plans/approve-plan.ts'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { checkDeletions, readUnfinishedPlans, spareAddons } from './review-deletions.ts'
import { hasManualChanges } from '../../core/planner/cluster-state/host-state.ts'

const bringsBackNode = ({ kind, params }: Action): boolean =>
  kind === 'k3s.start' && (params.restartFor === 'NodeMissing' || params.restartFor === 'MemberRemoved')

const REPAIRING_STEPS: readonly Action['kind'][] = ['binary.install', 'k3s.config', 'k3s.start']

/**
 * Returns why a plan can't be approved automatically if it would undo a manual change on a host, and
 * otherwise null. The person may have made the change on purpose, and may still be working on the host.
 */
export const findUndoneManualChange = ({ hosts }: FleetState, { cluster, phases }: Plan): string | null => {
  for (const { action } of phases.flatMap(({ lines }) => lines)) {
    const host = hosts.get(action.host)
    if (
      host?.facts &&
      REPAIRING_STEPS.includes(action.kind) &&
      (bringsBackNode(action) || hasManualChanges(host.facts.value.facts))
    )
      return `that would undo a change made by hand to ${host.name}: review it with drover apply ${cluster}`
  }
  return null
}

export type PolicyDeps = OperationDeps & Pick<Context, 'emitEvent' | 'epoch'>

/** A change that a policy plans and approves without the operator. */
export type AutomaticChange = {
  readonly task: PolicyTask
  /** The kind of run that its plan starts. Upkeep starts a run of the spec if that is fully applied. */
  readonly kind: RunKind
  /** Recorded as the approver. */
  readonly by: string
  /** The host that the events are about, if there is one. */
  readonly host?: string
  /** The event for an approved change. */
  readonly startedMessage: Message
  /** The event for a change that needs attention. It is recorded once for each reason. */
  readonly blockedMessage?: (why: string) => Message
  /** Creates the plan, or returns the reason why none can be created. */
  readonly plan: () => Promise<StoredPlan | string>
  /** Returns the reason why the operator must review this plan first, or null. */
  readonly precondition?: (plan: Plan) => string | null
}

/** Returns why the cluster isn't healthy, or null if it is. */
export const findUnhealthy = async (context: PolicyDeps, { name }: ClusterRow): Promise<string | null> => {
  const [current] = await currentHealth(context, [name])
  // An application that is already broken mustn't keep a cluster from its updates.
  const failing = Object.entries(current?.cluster ?? {}).filter(
    ([type, verdict]) => !isTrue(verdict) && !isApplicationCondition(type),
  )
  return failing.length === 0
    ? null
    : `the cluster isn't healthy (${failing.map(([type]) => type).join(', ')})`
}

const RECHECK_MS = 120_000

/**
 * Whether the cluster's last run has only just ended. Health checks take a moment to pass after a run, and
 * that short delay isn't worth an event.
 */
export const hasRunJustEnded = ({ state, now }: PolicyDeps, { name }: ClusterRow): boolean =>
  now() - (state.runs.get(name)?.endedAt ?? 0) < RECHECK_MS

/**
 * Returns a reason to refuse a plan that would downgrade auto-patched servers, or null. A restored database
 * may predate an automatic patch upgrade, and Drover agents before 0.42.0 don't report their revision.
 */
const findUndonePatch = ({ spec, resolved, findings, cluster }: Plan): string | null =>
  wantsAutoPatch(spec) &&
  findings.some(
    ({ said, on }) => said.code === 'finding.goes-back' && on.some((id) => resolved.roles[id] === 'server'),
  )
    ? `that would downgrade k3s: review it with drover apply ${cluster}`
    : null

/** Returns why a plan needs a person if it would take access away, or rests on a guess about a new network. */
const findNetworkRisk = ({ clusters }: FleetState, plan: Plan): string | null => {
  const approved = clusters.get(plan.cluster)
  const guess = plan.findings.find(({ said }) => said.code === 'finding.renumbered.review')
  const risk = (approved && findLostAccess(approved, plan)) ?? (guess && formatMessage(guess.said))
  return risk === undefined ? null : `${risk}: review it with drover apply ${plan.cluster}`
}

const findRiskToHosts = (state: FleetState, plan: Plan): string | null =>
  findNetworkRisk(state, plan) ?? findUndoneManualChange(state, plan)

/** The status shows this reason for hours, so it leaves out a command that depends on which hosts are lost. */
const describeError = (message: Message): string => {
  const kind = REMEDIES.get(message.code)?.remedy?.kind
  const fix = kind === 'replace host' || kind === 'restore' ? null : remedyFor(message)
  return fix === null ? formatMessage(message) : `${formatMessage(message)}: ${fix}`
}

type PlanWithPrecondition = Pick<AutomaticChange, 'plan' | 'precondition'> & {
  /** The approved plans whose work it continues. It may delete what they named. */
  readonly approved?: readonly Plan[]
}

/** Returns the plan if a policy may approve it, and otherwise the reason why not. */
export const approvablePlan = async (
  state: FleetState,
  { plan, precondition, approved = [] }: PlanWithPrecondition,
): Promise<StoredPlan | string> => {
  const result = await plan()
  if (typeof result === 'string') return result
  const { adminOnly, cluster } = result.plan
  const outdated = findUnknownRevisionHold(state, cluster)
  if (outdated !== undefined) return outdated
  if (adminOnly !== undefined)
    return `only an admin may change ${adminOnly}: review it with drover apply ${cluster}`
  const fatal = result.plan.findings.find(({ level }) => level === 'fatal')
  return fatal === undefined
    ? (checkDeletions(state, result.plan, approved) ??
        findUndonePatch(result.plan) ??
        precondition?.(result.plan) ??
        findRiskToHosts(state, result.plan) ??
        result)
    : describeError(fatal.said)
}

const planAutomaticChange = async (
  context: PolicyDeps,
  cluster: string,
  change: AutomaticChange,
): Promise<StoredPlan | string> => {
  const approved = await readUnfinishedPlans(context, cluster)
  const plan = async (): Promise<StoredPlan | string> => {
    const planned = await change.plan()
    return typeof planned === 'string' ? planned : spareAddons(context, planned, approved)
  }
  return approvablePlan(context.state, { ...change, plan, approved })
}

/**
 * Plans a change and approves it automatically. Throws the reason if it can't, so that the task runner backs
 * off.
 */
export const planAndAutoApprove = async (
  context: PolicyDeps,
  { name }: ClusterRow,
  change: AutomaticChange,
): Promise<void> => {
  const subject = { cluster: name, ...(change.host === undefined ? {} : { host: change.host }) }
  const findHold = (plan?: Plan): string | null =>
    appliesSpec(plan === undefined ? change.kind : runKindOf(plan, openRequests(context.state, name)))
      ? specHoldOf(context.state.specRuns.get(name))
      : null
  const planned = findHold() ?? (await planAutomaticChange(context, name, change))
  const result = typeof planned === 'string' ? planned : (findHold(planned.plan) ?? planned)
  if (typeof result === 'string') {
    if (change.blockedMessage !== undefined && result !== policyFailure(context.state, change.task, name))
      await context.emitEvent({ ...subject, at: context.now(), said: change.blockedMessage(result) })
    throw new Error(result)
  }
  const check = (): void => {
    // Check again, because the run may have been stopped or a database restore detected during the planning.
    const hold = findHold(result.plan)
    if (hold !== null) throw new Error(hold)
    if (isDbRestoreUnconfirmed(context.state))
      throw new Error(
        "the coordinator's database is from a backup: check it, then run drover recovery confirm",
      )
  }
  const { row } = result
  const { by, task: origin } = change
  const run = await approvePlan(context, { row, hash: row.hash, by, origin, check })
  await context.emitEvent({ ...subject, at: context.now(), run: run.id, said: change.startedMessage })
}
