import { setImmediate } from 'node:timers/promises'
import {
  type ClusterSpec,
  compareK3sVersions,
  DroverError,
  type FieldError,
  type Finding,
  firewallOf,
  formatMessage,
  type HostId,
  type Json,
  type Plan,
  remedyFor,
} from '@drover/protocol'
import type { RolloutSpec } from '@drover/protocol/rollouts'
import { pickRevisions } from '@drover/protocol/secrets'
import { secretUsesOf } from '@drover/protocol/spec'
import type { Template, TemplateRef } from '@drover/protocol/templates'
import { buildPlanStepGroups, planRiskWarnings } from '@drover/protocol/summary'
import type { Context } from '../../../fleet/context.ts'
import { handedOverAddonsOf } from '../../../core/planner/addons/hand-over.ts'
import { adminOnlyActionOf } from '../../../core/planner/admin-only.ts'
import { describePlan } from '../../../core/effects/outline.ts'
import { actionsOf, describeAction, isDestructive } from '../../../core/rollouts/compare-plans.ts'
import { findRootFault } from '../../../core/rollouts/health-gate.ts'
import { newItem, type Rollout, type RolloutItem } from '../../../core/rollouts/rollout.ts'
import { hostsInPlan, type StoredPlan } from '../../../clusters/plans/create-plan.ts'
import type { PlanRequest } from '../../../clusters/plans/resolve-spec.ts'
import { planSpec } from '../../../clusters/plans/plan-spec.ts'
import { parseAndPinSpec } from '../../../clusters/plans/read-spec.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { isNoOpPlan } from '../../../clusters/plans/no-op-plan.ts'
import type { ClusterRow } from '../../../store/clusters.ts'
import { planView } from '../../../clusters/plans/plan-view.ts'
import { observeHealth } from '../observe-health.ts'
import { postponedIfOffline } from '../obstacles.ts'
import { applyParamsOf, digestOf, specDigestOf, type SpecOutline, type SpecParams } from './params.ts'
import { checkPendingHandOvers } from './pending-hand-overs.ts'
import { isOffline } from '../../../fleet/state/queries.ts'
import { describeChangedInputs } from '../../../core/templates/inputs.ts'
import { proberHostsOf } from './template-firewall.ts'

type Errors = SpecParams['errors']

/** A rollout's plans are dry runs, so that none of them waits for an approval of its own. */
export const planOptionsOf = (rollout: Rollout): Omit<PlanRequest, 'spec'> => ({
  by: rollout.createdBy,
  from: applyParamsOf(rollout).from,
  among: rollout.scope === null ? 'all' : 'members',
  isDryRun: true,
})

const specErrorOf = ({ line, path, reason }: FieldError): Errors[number] => ({
  line,
  text: path === '' ? reason : `${path}: ${reason}`,
})

export const formatWithNextStep = ({ said: message }: Finding): string =>
  [formatMessage(message), remedyFor(message) ?? []].flat().join('. Next: ')

export const planErrorsOf = (plan: Plan): Errors => {
  const fatal = plan.findings.filter(({ level }) => level === 'fatal')
  const needsOperator =
    plan.resolved.firewall?.witnesses.includes('operator') === true &&
    actionsOf(plan).some(({ kind }) => kind === 'firewall.stage')
  return [
    ...fatal.map(formatWithNextStep),
    ...(needsOperator
      ? ['only the drover command can test its new firewall rules from outside: apply this file by itself']
      : []),
  ].map((text) => ({ line: null, text }))
}

const windowOf = ({ spec }: Plan, before: ClusterRow | undefined): SpecParams['window'] => {
  const { window, timeZone = 'UTC' } = spec.upgrade ?? {}
  const isUpgrade = before !== undefined && compareK3sVersions(spec.k3s.version, before.spec.k3s.version) > 0
  return isUpgrade && window !== undefined ? { window, timeZone } : null
}

const outlineOf = (
  { state }: Context,
  { row, plan }: StoredPlan,
  before: ClusterRow | undefined,
): Omit<SpecOutline, 'unhealthy'> => {
  const nameOf = (id: string): string => hostNameOf(state, id as HostId)
  // The clusters of a group share this text, so it only counts their hosts.
  const does = describePlan(plan, { cluster: plan.cluster })
  const actions = actionsOf(plan)
  const isRunning = (id: HostId): boolean => state.hosts.get(id)?.facts?.value.facts.k3s?.state === 'active'
  const stopping = actions.filter(({ kind }) => ['k3s.start', 'k3s.to-etcd', 'k3s.uninstall'].includes(kind))
  const risks = planRiskWarnings(
    buildPlanStepGroups(planView(state, row, { content: plan, run: null }), null),
  )
  const anonymous = does.map(({ code, args: { cluster: _cluster, ...args } }) => ({ code, args }))
  return {
    hash: row.hash,
    group: digestOf([anonymous, plan.diffs?.spec ?? null]),
    does,
    steps: actions.length,
    disruptedHosts: new Set(stopping.map(({ host }) => host).filter((id) => isRunning(id))).size,
    destructive: actions.filter(isDestructive).map((action) => describeAction(action, nameOf(action.host))),
    inputs: [...describeChangedInputs(before?.resolved, plan)],
    warnings: [...plan.findings.filter(({ level }) => level === 'asks').map(({ said }) => said), ...risks],
    adminOnly: adminOnlyActionOf(plan, []),
  }
}

const NO_PLAN = { base: null, target: null, estimated: [], handsOver: [], window: null, outline: null }

const withParams = (item: RolloutItem, params: SpecParams): RolloutItem => ({
  ...item,
  params: params as unknown as Json,
})

const findFaultText = async (context: Context, item: RolloutItem): Promise<string | null> => {
  const health = await observeHealth(context, item.state === 'pending' ? [item] : [])
  return findRootFault(health.get(item.name)?.faults ?? [])?.text ?? null
}

const plannedItem = async (
  context: Context,
  stored: StoredPlan,
  { file, before }: { readonly file: string; readonly before: ClusterRow | undefined },
): Promise<RolloutItem> => {
  const { state } = context
  const { row, plan } = stored
  const name = plan.cluster
  const hosts = hostsInPlan(plan)
  const errors = planErrorsOf(plan)
  const planned = newItem({ name, cluster: name, uid: before?.uid ?? null, hosts, plan: row.id })
  const item: RolloutItem =
    errors.length === 0 && isNoOpPlan(state, plan)
      ? { ...planned, state: 'unchanged' }
      : postponedIfOffline(context, planned)
  return withParams(item, {
    file,
    errors,
    base: before === undefined ? null : specDigestOf(before.spec),
    target: specDigestOf(plan.spec),
    estimated: item.state === 'postponed' ? hosts : hosts.filter((id) => isOffline(state, id)),
    handsOver: handedOverAddonsOf(plan.spec).map((addon) => addon.name),
    window: windowOf(plan, before),
    outline: {
      ...outlineOf(context, stored, before),
      unhealthy: await findFaultText(context, item),
    },
  })
}

/** A spec to plan. `rendered` is set if it comes from a template. */
export type SpecToPlan = Omit<RolloutSpec, 'cluster'> &
  Pick<PlanRequest, 'keepsDefaults'> & {
    readonly cluster: string
    readonly rendered?: {
      readonly host: HostId
      readonly select: Template['select']
      readonly template: Omit<TemplateRef, 'isEdited'>
    }
  }

/** A cluster gets only those of the shared secrets that its spec uses. */
const templateOptionsOf = (
  { state }: Context,
  { rendered }: SpecToPlan,
  spec: ClusterSpec,
): Pick<PlanRequest, 'among' | 'template'> => {
  if (rendered === undefined) return {}
  const used = secretUsesOf(spec).map(({ name }) => name)
  const template = { ...rendered.template, secrets: pickRevisions(rendered.template.secrets, used) }
  const admins = firewallOf(spec)?.admins
  const probers = admins === undefined ? [] : proberHostsOf(state, rendered.select, admins)
  return { among: [rendered.host, ...probers], template }
}

/** Parses and plans a spec. Returns its errors if it has no plan. */
export const planSpecText = async (
  context: Context,
  request: SpecToPlan,
  { upgrade, ...options }: Omit<PlanRequest, 'spec'> & { readonly upgrade: boolean },
): Promise<StoredPlan | Errors> => {
  const { cluster, spec: text, files = {}, keepsDefaults } = request
  try {
    const parsed = await parseAndPinSpec(context, text, { upgrade, files })
    if (parsed.spec === null) return parsed.faults.map((fault) => specErrorOf(fault))
    const { spec, versionWord } = parsed
    if (spec.cluster !== cluster)
      return [{ line: null, text: `the spec is for cluster ${spec.cluster}, not for ${cluster}` }]
    const notes = [...parsed.notes, ...checkPendingHandOvers(context.state, spec)]
    return await planSpec(
      context,
      { ...options, ...templateOptionsOf(context, request, spec), spec, notes, versionWord, keepsDefaults },
      { text, files },
    )
  } catch (error) {
    if (!(error instanceof DroverError) || error.code === 'storage.full') throw error
    return [{ line: null, text: error.message }]
  }
}

/** Returns the item of a spec that has no plan. */
export const unplannedItem = (
  { state }: Context,
  { cluster, file }: Pick<SpecToPlan, 'cluster' | 'file'>,
  errors: Errors,
): RolloutItem =>
  withParams(newItem({ name: cluster, cluster, uid: state.clusters.get(cluster)?.uid ?? null }), {
    ...NO_PLAN,
    file,
    errors,
  })

const planOne = async (context: Context, rollout: Rollout, request: SpecToPlan): Promise<RolloutItem> => {
  const before = context.state.clusters.get(request.cluster)
  const { upgrade } = applyParamsOf(rollout)
  const planned = await planSpecText(context, request, { ...planOptionsOf(rollout), upgrade })
  return Array.isArray(planned)
    ? unplannedItem(context, request, planned)
    : plannedItem(context, planned, { file: request.file, before })
}

/**
 * Plans specs as items of a rollout. The plans wait for their hosts' reports concurrently, and the event loop
 * can serve other requests between the start of one plan and the next.
 */
export const planSpecs = async (
  context: Context,
  rollout: Rollout,
  specs: readonly SpecToPlan[],
): Promise<readonly RolloutItem[]> => {
  let previous: Promise<void> = Promise.resolve()
  return Promise.all(
    specs.map(async (spec) => {
      previous = previous.then(() => setImmediate())
      await previous
      return planOne(context, rollout, spec)
    }),
  )
}
