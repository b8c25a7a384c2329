import type { HostId, Json, Message, Time } from '@drover/protocol'
import type {
  RolloutItemState,
  RolloutKindName,
  RolloutState,
  RolloutStrategy,
} from '@drover/protocol/rollouts'

/** One unit of a rollout: a cluster, or a list of hosts that are in no cluster. */
export type RolloutItem = {
  /** Unique in its rollout. For a cluster, it is the cluster's name. */
  readonly name: string
  readonly cluster: string | null
  /** The cluster's UID, or null until it exists. */
  readonly uid: string | null
  readonly hosts: readonly HostId[]
  /** Parameters whose shape depends on the rollout's `kind`. */
  readonly params: Json
  /** The plan that was shown for approval. */
  readonly plan: string | null
  readonly state: RolloutItemState
  readonly wave: number | null
  readonly isCanary: boolean
  /**
   * The attempt number: 0 before the item's turn, then 1. It rises each time that a user resumes the rollout
   * after the item has failed.
   */
  readonly attempt: number
  /** The health conditions that weren't True before the change, or null before its turn. */
  readonly baseline: readonly string[] | null
  /** When its box showed a new fault that isn't confirmed yet. */
  readonly faultAt?: Time
  readonly run: string | null
  readonly message: Message | null
  /** When its first attempt began. */
  readonly startedAt: Time | null
  /** When its change was complete, or it failed or was skipped. */
  readonly endedAt: Time | null
}

/** A rollout without its items. */
export type RolloutHeader = {
  readonly id: string
  readonly kind: RolloutKindName
  readonly title: string
  /** Parameters whose shape depends on the rollout's `kind`. */
  readonly params: Json
  readonly strategy: RolloutStrategy
  readonly state: RolloutState
  readonly message: Message | null
  /** Describes the change, such as "update Drover agents", if only an admin may approve or resume it. */
  readonly adminOnly: string | null
  /** The UID of the cluster that its creator's token is limited to, if any. */
  readonly scope: string | null
  /** True if it has stopped only because changed boxes are silent. It continues when they are back. */
  readonly awaitsBoxes?: boolean
  readonly wave: number
  readonly waitEndsAt: Time | null
  /** When the rollout last became `postponed`, because only postponed items were left. */
  readonly postponedAt: Time | null
  readonly createdBy: string
  readonly createdAt: Time
  readonly approvedBy: string | null
  readonly approvedAt: Time | null
  readonly endedAt: Time | null
}

/** The items are in the order of their names. */
export type Rollout = RolloutHeader & { readonly items: readonly RolloutItem[] }

/** The progress that a rollout kind's implementation reports for an item whose turn has come. */
export type ItemProgress =
  | { readonly state: 'running' | 'done'; readonly message?: Message; readonly run?: string }
  /**
   * `failed` stops the rollout. `skipped` means that the item needs no change any more. A `postponed` item
   * gets another turn in a later wave.
   */
  | { readonly state: 'failed' | 'skipped' | 'postponed'; readonly message: Message; readonly run?: string }

/**
 * Why an item can't start now. Later items go ahead in each case. The rollout keeps running for a `pending`
 * item, but not for a `postponed` one, and a `skipped` item never starts.
 */
export type Obstacle = { readonly state: 'pending' | 'postponed' | 'skipped'; readonly message: Message }

type NewItem = Pick<RolloutItem, 'name' | 'cluster'> & Partial<RolloutItem>

export const newItem = (item: NewItem): RolloutItem => ({
  uid: null,
  hosts: [],
  params: null,
  plan: null,
  state: 'pending',
  wave: null,
  isCanary: false,
  attempt: 0,
  baseline: null,
  run: null,
  message: null,
  startedAt: null,
  endedAt: null,
  ...item,
})

export const isWaitingForTurn = ({ state }: RolloutItem): boolean =>
  state === 'pending' || state === 'postponed'

export const isChanging = ({ state }: RolloutItem): boolean => state === 'starting' || state === 'running'

/** True if a rollout may start further items without a person. */
export const goesOnByItself = ({ state, awaitsBoxes }: RolloutHeader): boolean =>
  state === 'running' || state === 'postponed' || (state === 'stopped' && awaitsBoxes === true)

/** Returns the rollout with each item replaced by the result of `change`. */
export const mapItems = (rollout: Rollout, change: (item: RolloutItem) => RolloutItem): Rollout => ({
  ...rollout,
  items: rollout.items.map((item) => change(item)),
})

/**
 * Hides the names of other canaries from a reader who may see only `cluster`. If `cluster` is null, the
 * reader may see all clusters.
 */
export const visibleStrategyOf = (strategy: RolloutStrategy, cluster: string | null): RolloutStrategy => {
  const { canary } = strategy
  if (cluster === null || typeof canary === 'number') return strategy
  return { ...strategy, canary: canary.includes(cluster) ? [cluster] : canary.length }
}
