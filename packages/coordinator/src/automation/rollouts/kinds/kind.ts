import type { Message } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import type { ItemProgress, Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'

/**
 * What a rollout does to each item. Canary, waves, waiting time, health checks and offline items are the same
 * for all kinds. None of these functions is called under the global lock.
 */
export type RolloutKind = {
  /**
   * Begins the item's change. It must be idempotent, because it is called again after a restart of the
   * coordinator. When a user resumes a rollout, it is called for the failed items with a higher `attempt`.
   * Returning nothing means `running`, and a `DroverError` fails the item.
   */
  readonly start: (context: Context, rollout: Rollout, item: RolloutItem) => Promise<ItemProgress | undefined>
  /** Polled every second after `start`, until the item is no longer `running`. */
  readonly progress: (
    context: Context,
    rollout: Rollout,
    item: RolloutItem,
  ) => ItemProgress | Promise<ItemProgress>
  /** The kind's own reason why an item can't start now. It is polled for all waiting items, so keep it cheap. */
  readonly obstacle?: (context: Context, rollout: Rollout, item: RolloutItem) => Obstacle | null
  /** Polled for the items whose change is complete. Returns how it was undone since, which fails the item. */
  readonly findUndone?: (context: Context, rollout: Rollout, item: RolloutItem) => Message | null
  /**
   * Whether an item that is done has left out hosts that were offline. It is asked after the last wave, and
   * such an item is postponed.
   */
  readonly isUnfinished?: (context: Context, rollout: Rollout, item: RolloutItem) => Promise<boolean>
}
