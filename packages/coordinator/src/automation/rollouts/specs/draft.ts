import {
  type ClusterSpec,
  createMessage,
  DroverError,
  type Finding,
  type HostId,
  type Json,
} from '@drover/protocol'
import type { NewRollout, RolloutPlan, RolloutSpec } from '@drover/protocol/rollouts'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import { commit } from '../../../fleet/commit.ts'
import type { Context } from '../../../fleet/context.ts'
import { isWaitingForTurn, type Rollout, type RolloutItem } from '../../../core/rollouts/rollout.ts'
import { clusterOfHost } from '../../../fleet/state/queries.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { assertNotSuperseded } from '../../../fleet/leadership/supersede.ts'
import { canaryErrorOf, emptyRollout, sortItems, startedRollout } from '../create-rollout.ts'
import { requireRollout, rolloutChangesOf, saveRollouts, updateRollout } from '../save-rollout.ts'
import {
  type ApplyParams,
  applyParamsOf,
  digestOf,
  hasNewerSpec,
  openSpecRollouts,
  specDigestOf,
  specParamsOf,
} from './params.ts'
import { planSpecs } from './plan-specs.ts'
import { targetChangesOf, templateApprovalOf, templateErrorsOf } from './template-approval.ts'
import { type TemplateDraft, templateDraftOf } from '../../../clusters/templates.ts'
import { finding } from '../../../core/planner/finding.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { rolloutsReplacedBy } from './overlapping-rollouts.ts'

type Errors = RolloutPlan['errors']

/**
 * Reports unassigned hosts that two clusters have chosen, which can happen because each cluster is planned
 * separately.
 */
const findSharedHosts = (state: FleetState, { items }: Rollout): Errors => {
  const owners = new Map<HostId, string>()
  return items.flatMap((item) =>
    item.hosts.flatMap((id) => {
      const { file } = specParamsOf(item)
      const other = owners.get(id)
      if (other === undefined) owners.set(id, `${item.name} (${file})`)
      if (other === undefined || clusterOfHost(state, id) !== null) return []
      const text = `cluster ${other} wants the host ${hostNameOf(state, id)} too: give each cluster its own hosts, by names or labels`
      return [{ file, line: null, text }]
    }),
  )
}

const specErrorsOf = ({ items }: Rollout): Errors =>
  items.map(specParamsOf).flatMap(({ file, errors }) => errors.map((error) => ({ file, ...error })))

/** Returns everything that keeps a rollout of specs from being approved. */
export const findPlanErrors = (state: FleetState, rollout: Rollout): Errors => {
  const expected = applyParamsOf(rollout).specs
  const { length } = rollout.items
  const general =
    length < expected
      ? `only ${String(length)} of its ${String(expected)} specs were planned: plan the folder again`
      : canaryErrorOf(rollout)
  const template = templateDraftOf(rollout)
  return [
    ...(template === null ? specErrorsOf(rollout) : templateErrorsOf(state, rollout, template)),
    ...findSharedHosts(state, rollout),
    ...(general === null ? [] : [{ file: null, line: null, text: general }]),
  ]
}

/** An approved template goes on creating clusters, from plans that aren't reviewed. */
const TEMPLATE_APPROVAL = 'approve or resume the rollout of a template'

export type Creator = { readonly by: string; readonly from: string; readonly scope: string | null }

/** Stores an empty rollout, to which specs are added until it can be approved. */
export const createDraft = (
  context: Context,
  request: NewRollout & { readonly template?: TemplateDraft },
  creator: Creator,
): Promise<Rollout> =>
  context.withLock(async () => {
    const { source, specs, upgrade, strategy, template } = request
    const own: ApplyParams = { specs, upgrade, from: creator.from }
    const params = { ...own, ...(template && { template }) } as Json
    const draft = emptyRollout(
      {
        kind: 'apply',
        title: `apply ${source}`,
        params,
        strategy,
        by: creator.by,
        ...(template && { adminOnly: TEMPLATE_APPROVAL }),
      },
      context.now(),
    )
    const after = { ...draft, scope: creator.scope }
    await saveRollouts(context, [{ before: null, after }])
    return after
  })

export const assertDraft = ({ id, state }: Rollout): void => {
  if (state !== 'planned')
    throw new DroverError(
      'resource.conflict',
      `rollout ${id} is already ${state}: see drover rollout status ${id}`,
    )
}

/**
 * A client can repeat a request whose answer was lost. The first spec for a cluster stays, because someone
 * may have reviewed it and then approve the rollout by its ID.
 */
export const withItems = (rollout: Rollout, added: readonly RolloutItem[]): Rollout => {
  assertDraft(rollout)
  const items = new Map(rollout.items.map((item) => [item.name, item]))
  for (const item of added) {
    const { file } = specParamsOf(item)
    const other = specParamsOf(items.getOrInsert(item.name, item)).file
    if (other !== file)
      throw new DroverError('request.invalid', `${other} and ${file} are both specs of cluster ${item.name}`)
  }
  const { specs } = applyParamsOf(rollout)
  if (items.size > specs)
    throw new DroverError(
      'request.invalid',
      `rollout ${rollout.id} was created for ${pluralize(specs, 'spec')}`,
    )
  const all = sortItems([...items.values()])
  const adminOnly = all
    .map((item) => specParamsOf(item).outline?.adminOnly ?? null)
    .find((one) => one !== null)
  return { ...rollout, items: all, adminOnly: rollout.adminOnly ?? adminOnly ?? null }
}

export const addSpecs = async (
  context: Context,
  draft: Rollout,
  specs: readonly RolloutSpec[],
): Promise<Rollout> => {
  assertDraft(draft)
  if (templateDraftOf(draft) !== null)
    throw new DroverError('request.invalid', `rollout ${draft.id} gets its specs from a template`)
  const items = await planSpecs(context, draft, specs)
  return updateRollout(context, draft.id, (current) => withItems(current, items))
}

/** The hash leaves out the template, because the rollout's ID already identifies the template. */
export const hashOfDraft = ({ id, strategy, items }: Rollout): string =>
  digestOf([id, strategy, items.map((item) => [item.name, specParamsOf(item).outline?.hash ?? null])])

const assertCurrent = (state: FleetState, { items }: Rollout): void => {
  const changed = items.filter((item) => isWaitingForTurn(item) && hasNewerSpec(state, item))
  if (changed.length > 0)
    throw new DroverError(
      'forecast.stale',
      `the spec of ${formatNameList(changed.map(({ name }) => name))} has changed since this rollout was planned`,
    )
}

/** `check` is called under the lock, and throws to refuse the approval. */
type Approval = {
  readonly id: string
  readonly hash: string
  readonly by: string
  readonly check: (rollout: Rollout) => void
}

/** Starts a rollout of specs. It takes precedence over earlier ones. */
export const approveDraft = (context: Context, { id, hash, by, check }: Approval): Promise<Rollout> =>
  context.withLock(async () => {
    const { state } = context
    const now = context.now()
    const before = await requireRollout(context, id)
    assertNotSuperseded(state)
    assertDraft(before)
    check(before)
    if (hash !== hashOfDraft(before))
      throw new DroverError('forecast.hash', "the hash doesn't match this rollout")
    const { length } = findPlanErrors(state, before)
    if (length > 0) throw new DroverError('forecast.fatal', `the rollout has ${pluralize(length, 'error')}`)
    assertCurrent(state, before)
    const template = await templateApprovalOf(context, before, by)
    const { after, event } = startedRollout(template.rollout, by, now)
    const replaced = rolloutsReplacedBy(state, after, now)
    const changes = rolloutChangesOf(now, [...replaced, { before, after }], [...template.events, event])
    await commit(context, {
      ...changes,
      templates: template.changes,
      targets: targetChangesOf(state, before),
    })
    return after
  })

/**
 * Warns a user who reapplies a cluster's current spec while a rollout is about to apply a different spec.
 * Only a changed spec would take the cluster out of that rollout.
 */
export const findPendingSpecs = (state: FleetState, spec: ClusterSpec): readonly Finding[] =>
  openSpecRollouts(state).flatMap(({ id, items }) => {
    const item = items.find((one) => one.name === spec.cluster && isWaitingForTurn(one))
    if (item === undefined) return []
    const { base, target } = specParamsOf(item)
    return base === specDigestOf(spec) && base !== target
      ? [finding('asks', createMessage('finding.rollout-pending', { id, cluster: spec.cluster }))]
      : []
  })
