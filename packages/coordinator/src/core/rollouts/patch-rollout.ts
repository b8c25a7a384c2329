import { compareK3sVersions, compareNames, createMessage, type Message } from '@drover/protocol'
import type { AutoPatchStatus } from '@drover/protocol/maintenance'
import type { RolloutStrategy } from '@drover/protocol/rollouts'
import { isChanging, isWaitingForTurn, type Obstacle, type Rollout, type RolloutItem } from './rollout.ts'

// `upgrade.autoPatch` installs each release in one rollout, whose params are that release's version.

/** Long enough for k3s to crash a few times, and short enough for several waves in one window. */
const WAVE_WAIT_SECONDS = 600
const WAVE_SIZE = { share: 0.25, min: 3 } as const

export const patchStrategyOf = (clusters: number): RolloutStrategy => ({
  canary: 1,
  waveSize: Math.max(WAVE_SIZE.min, Math.ceil(clusters * WAVE_SIZE.share)),
  waveWaitSeconds: WAVE_WAIT_SECONDS,
})

export const patchVersionOf = ({ params }: Rollout): string => (typeof params === 'string' ? params : '')

/**
 * True for an item that couldn't start on its turn. The item gets no further turn until the auto-patch policy
 * has checked it again.
 */
export const hasMissedTurn = (item: RolloutItem): boolean => isWaitingForTurn(item) && item.endedAt !== null

/** Adds an item to a rollout, in place of any with its name. */
export const withItem = (rollout: Rollout, item: RolloutItem): Rollout => ({
  ...rollout,
  items: [...rollout.items.filter(({ name }) => name !== item.name), item].toSorted((a, b) =>
    compareNames(a.name, b.name),
  ),
})

type PatchCandidate = {
  /** The version in the cluster's spec. */
  readonly have: string
  /** What the policy does next for the cluster, or null if it is off. */
  readonly outlook: {
    readonly state: AutoPatchStatus['state']
    readonly message: Message
    readonly release?: Pick<AutoPatchStatus, 'version'>
  } | null
}

/**
 * Returns why a cluster can't get a release now. A cluster that waits for its maintenance window is `pending`
 * and not `postponed`, so that the earlier waves are checked again when the window opens.
 */
export const patchObstacleOf = (version: string, { have, outlook }: PatchCandidate): Obstacle | null => {
  if (compareK3sVersions(have, version) >= 0)
    return { state: 'skipped', message: createMessage('rollout.item.up-to-date') }
  if (outlook === null) return { state: 'skipped', message: createMessage('rollout.item.newer-spec') }
  const { state, message, release } = outlook
  // These states say nothing about this release: the channel didn't answer, or an earlier upgrade is
  // unfinished.
  if (['unknown', 'installing', 'stopped'].includes(state)) return { state: 'pending', message }
  if (release?.version !== version)
    return { state: 'skipped', message: createMessage('rollout.item.patch-withdrawn', { version }) }
  if (state === 'due') return null
  return { state: state === 'skipped' ? 'skipped' : 'pending', message }
}

/**
 * Ends a stopped or paused patch rollout once no cluster is waiting or changing. The rollout started
 * automatically, so no user should have to cancel it. A cluster that has failed has its own alert.
 */
export const endIfNothingWaits = (rollout: Rollout): Rollout => {
  const { id, kind, state, items } = rollout
  if (kind !== 'auto-patch' || (state !== 'stopped' && state !== 'paused')) return rollout
  if (items.some((item) => isWaitingForTurn(item) || isChanging(item))) return rollout
  const message = createMessage('rollout.patch-ended', { id, version: patchVersionOf(rollout) })
  return { ...rollout, state: 'cancelled', message }
}

/** True for an item that a user has skipped, or whose rollout they have cancelled. */
export const isDroppedByUser = ({ state, message }: RolloutItem): boolean =>
  state === 'skipped' &&
  (message?.code === 'rollout.item.skipped' || message?.code === 'rollout.item.cancelled')
