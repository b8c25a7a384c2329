import { DroverError } from '@drover/protocol'
import type { NewRollout, RolloutSpec } from '@drover/protocol/rollouts'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import type { Context } from '../../../fleet/context.ts'
import { replacedBy } from '../../../core/rollouts/control.ts'
import { isWaitingForTurn, type Rollout, type RolloutItem } from '../../../core/rollouts/rollout.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { assertNotSuperseded } from '../../../fleet/leadership/supersede.ts'
import { emptyRollout, sortItems, startedRollout } from '../create-rollout.ts'
import { requireRollout, saveRollouts, updateRollout } from '../save-rollout.ts'
import { type ApplyParams, applyParamsOf, digestOf, hasNewerSpec, specParamsOf } from './params.ts'
import { findPlanErrors } from './plan-errors.ts'
import { planSpecs } from './plan-specs.ts'

type Creator = { readonly by: string; readonly from: string; readonly scope: string | null }

/** Stores an empty rollout, to which specs are added until it can be approved. */
export const createDraft = (context: Context, request: NewRollout, creator: Creator): Promise<Rollout> =>
  context.withLock(async () => {
    const { source, specs, upgrade, strategy } = request
    const params: ApplyParams = { specs, upgrade, from: creator.from }
    const draft = emptyRollout(
      { kind: 'apply', title: `apply ${source}`, params, strategy, by: creator.by },
      context.now(),
    )
    const after = { ...draft, scope: creator.scope }
    await saveRollouts(context, [{ before: null, after }])
    return after
  })

const assertDraft = ({ id, state }: Rollout): void => {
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
const withItems = (rollout: Rollout, added: readonly RolloutItem[]): Rollout => {
  assertDraft(rollout)
  const items = new Map(rollout.items.map((item) => [item.name, item]))
  for (const item of added) {
    const [{ file }, other] = [specParamsOf(item), specParamsOf(items.get(item.name) ?? item).file]
    if (other !== file)
      throw new DroverError('request.invalid', `${other} and ${file} are both specs of cluster ${item.name}`)
    if (!items.has(item.name)) items.set(item.name, item)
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
  return { ...rollout, items: all, adminOnly: adminOnly ?? null }
}

export const addSpecs = async (
  context: Context,
  draft: Rollout,
  specs: readonly RolloutSpec[],
): Promise<Rollout> => {
  assertDraft(draft)
  const items = await planSpecs(context, draft, specs)
  return updateRollout(context, draft.id, (current) => withItems(current, items))
}

export const hashOfDraft = ({ id, strategy, items }: Rollout): string =>
  digestOf([id, strategy, items.map((item) => [item.name, specParamsOf(item).outline?.hash ?? null])])

export const openSpecRollouts = ({ rollouts }: FleetState): readonly Rollout[] =>
  [...rollouts.values()].filter(({ kind }) => kind === 'apply')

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

/** Starts a rollout of specs. Earlier rollouts no longer change the clusters that it has specs for. */
export const approveDraft = (context: Context, { id, hash, by, check }: Approval): Promise<Rollout> =>
  context.withLock(async () => {
    const [{ state }, now, before] = [context, context.now(), await requireRollout(context, id)]
    assertNotSuperseded(state)
    assertDraft(before)
    check(before)
    if (hash !== hashOfDraft(before))
      throw new DroverError('forecast.hash', "the hash doesn't match this rollout")
    const { length } = findPlanErrors(state, before)
    if (length > 0) throw new DroverError('forecast.fatal', `the rollout has ${pluralize(length, 'error')}`)
    assertCurrent(state, before)
    const { after, event } = startedRollout(before, by, now)
    const replaced = openSpecRollouts(state).map((older) => ({
      before: older,
      after: replacedBy(older, after, now),
    }))
    await saveRollouts(context, [...replaced, { before, after }], [event])
    return after
  })
