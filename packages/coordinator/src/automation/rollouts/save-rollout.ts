import { isDeepStrictEqual } from 'node:util'
import { DroverError, type Time } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { eventsBetween, type RolloutEvent } from '../../core/rollouts/events.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import type { Changes } from '../../store/changes.ts'
import { readRollout } from '../../store/rollouts.ts'

/** `before` is null for a new rollout. */
export type RolloutUpdate = { readonly before: Rollout | null; readonly after: Rollout }

/** Returns the current value of a rollout, or throws resource.unknown. Only open ones are in memory. */
export const requireRollout = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  id: string,
): Promise<Rollout> => {
  const rollout = state.rollouts.get(id) ?? (await readRollout(db, id))
  if (rollout === null) throw new DroverError('resource.unknown', `there is no rollout ${id}`)
  return rollout
}

/** Returns what has changed in rollouts, with the events that describe it. */
export const rolloutChangesOf = (
  at: Time,
  updates: readonly RolloutUpdate[],
  firstEvents: readonly RolloutEvent[] = [],
): Required<Pick<Changes, 'rollouts' | 'events'>> => {
  const changed = updates.filter(({ before, after }) => !isDeepStrictEqual(before, after))
  const rollouts = changed.map(({ before, after }) => {
    const known = new Map(before?.items.map((item) => [item.name, item]))
    return {
      rollout: after,
      changedItems: after.items.filter((item) => !isDeepStrictEqual(item, known.get(item.name))),
    }
  })
  const events = changed.flatMap(({ before, after }) =>
    before === null || before.approvedAt === null ? [] : eventsBetween(before, after),
  )
  return { rollouts, events: [...firstEvents, ...events].map((event) => ({ ...event, at })) }
}

/** Commits {@link rolloutChangesOf}. Call it while holding the lock. */
export const saveRollouts = (
  context: CommitDeps,
  updates: readonly RolloutUpdate[],
  firstEvents: readonly RolloutEvent[] = [],
): Promise<void> => commit(context, rolloutChangesOf(context.now(), updates, firstEvents))

/** Changes a rollout's current value under the lock, and returns the result. */
export const updateRollout = (
  context: CommitDeps & Pick<Context, 'withLock'>,
  id: string,
  change: (rollout: Rollout) => Rollout,
): Promise<Rollout> =>
  context.withLock(async () => {
    const before = await requireRollout(context, id)
    const after = change(before)
    await saveRollouts(context, [{ before, after }])
    return after
  })
