import { compareNames, createMessage, DroverError, type HostId, type Json } from '@drover/protocol'
import { type RolloutKindName, type StrategyRequest, withDefaultStrategy } from '@drover/protocol/rollouts'
import type { Context } from '../../fleet/context.ts'
import type { RolloutEvent } from '../../core/rollouts/events.ts'
import { newItem, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'
import { newId } from '../../system/ids.ts'
import { assertNotSuperseded } from '../../fleet/leadership/supersede.ts'
import { postponedIfOffline } from './obstacles.ts'
import { saveRollouts } from './save-rollout.ts'

/**
 * A cluster, or a named list of hosts that are in no cluster. Give such a list a name that no cluster can
 * have, such as `unassigned/1`.
 */
export type ItemRequest = { readonly params?: Json } & (
  | { readonly cluster: string; readonly hosts?: readonly HostId[] }
  | { readonly name: string; readonly hosts: readonly HostId[] }
)

type RolloutRequest = {
  readonly kind: RolloutKindName
  /** What it does, such as "update Drover agents to 0.8.1". Defaults to the kind. */
  readonly title?: string
  readonly params: Json
  readonly items: readonly ItemRequest[]
  readonly strategy?: StrategyRequest | undefined
  readonly by: string
  /** Set if only an admin may resume it. It completes the sentence "only the role admin can …". */
  readonly adminOnly?: string
}

/** Returns a rollout that has no items and isn't approved. */
export const emptyRollout = (request: Omit<RolloutRequest, 'items'>, now: number): Rollout => ({
  id: newId('ro'),
  kind: request.kind,
  title: request.title ?? request.kind,
  params: request.params,
  strategy: withDefaultStrategy(request.strategy),
  state: 'planned',
  message: null,
  adminOnly: request.adminOnly ?? null,
  scope: null,
  wave: 0,
  waitEndsAt: null,
  postponedAt: null,
  createdBy: request.by,
  createdAt: now,
  approvedBy: null,
  approvedAt: null,
  endedAt: null,
  items: [],
})

export const sortItems = (items: readonly RolloutItem[]): readonly RolloutItem[] =>
  items.toSorted((a, b) => compareNames(a.name, b.name))

/** Returns why the clusters that the user named as the canary can't go first, or null. */
export const canaryErrorOf = ({ strategy: { canary }, items }: Rollout): string | null => {
  if (typeof canary === 'number') return null
  const unknown = canary.find((name) => !items.some((item) => item.name === name))
  if (unknown !== undefined)
    return `the canary ${unknown} isn't one of this rollout's clusters: correct --canary`
  const named = items.filter(({ name, state }) => canary.includes(name) && state !== 'unchanged')
  // A box with a baseline has this revision already, and the rollout waits for its verdict.
  return named.length > 0 && named.every(({ state, baseline }) => state === 'postponed' && baseline === null)
    ? `the canary ${named.map(({ name }) => name).join(', ')} is offline: name another one with --canary`
    : null
}

/** Returns a rollout as it is once approved, and the event that records this. */
export const startedRollout = (
  rollout: Rollout,
  by: string,
  now: number,
): { readonly after: Rollout; readonly event: RolloutEvent } => ({
  after: { ...rollout, state: 'running', approvedBy: by, approvedAt: now },
  event: {
    cluster: null,
    said: createMessage('rollout.started', { id: rollout.id, title: rollout.title, who: by }),
  },
})

const itemOf = (context: Context, request: ItemRequest): RolloutItem => {
  const place =
    'cluster' in request
      ? { name: request.cluster, uid: context.state.clusters.get(request.cluster)?.uid ?? null }
      : { cluster: null }
  return postponedIfOffline(context, newItem({ name: '', cluster: null, ...request, ...place }))
}

/** Stores and starts a rollout that its user has already confirmed. It takes the lock. */
export const createRollout = (context: Context, request: RolloutRequest): Promise<Rollout> =>
  context.withLock(async () => {
    assertNotSuperseded(context.state)
    const items = sortItems(request.items.map((item) => itemOf(context, item)))
    const { after, event } = startedRollout(
      { ...emptyRollout(request, context.now()), items },
      request.by,
      context.now(),
    )
    const error = canaryErrorOf(after)
    if (error !== null) throw new DroverError('request.invalid', error)
    await saveRollouts(context, [{ before: null, after }], [event])
    return after
  })
