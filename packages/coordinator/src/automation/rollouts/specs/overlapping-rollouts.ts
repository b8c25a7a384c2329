// A cluster that was off can be in two rollouts. The newer one goes first. The older one keeps its turn,
// so that cancelling a bad change doesn't cost the cluster a good one.
import { createMessage, type Time } from '@drover/protocol'
import { findClusterItem } from '../../../clusters/auto-patch/release-rollouts.ts'
import { templateDraftOf } from '../../../clusters/templates.ts'
import { hasComeThrough, mayStillStart, replacedBy } from '../../../core/rollouts/control.ts'
import {
  goesOnByItself,
  isChanging,
  type Obstacle,
  type Rollout,
  type RolloutItem,
} from '../../../core/rollouts/rollout.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import type { RolloutUpdate } from '../save-rollout.ts'
import { openSpecRollouts, specParamsOf } from './params.ts'
import type { Observations } from '../../../core/rollouts/decide.ts'
import { wasChanged } from '../../../core/rollouts/silence.ts'

const hasPassed = memoizeByIdentity((rollout: Rollout) => ({ value: hasComeThrough(rollout) }))

const isProven = ({ templates }: FleetState, rollout: Rollout): boolean => {
  const revision = templateDraftOf(rollout)?.revision
  return revision !== undefined && templates.get(revision.name)?.proven?.revision === revision.revision
}

const keepsTurns = (state: FleetState, older: Rollout): boolean =>
  hasComeThrough(older) || (goesOnByItself(older) && isProven(state, older))

/** A rollout that has come through isn't stopped by what a newer one does to its clusters. */
export const withoutNewerFaults = (
  state: FleetState,
  rollout: Rollout,
  health: Observations['health'],
): Observations['health'] => {
  if (health.size === 0 || rollout.kind !== 'apply' || !keepsTurns(state, rollout)) return health
  const hasNewerChange = (name: string): boolean => {
    const item = findClusterItem(rollout, name)
    const run = state.specRuns.get(name)
    return (
      item !== undefined &&
      wasChanged(item) &&
      run?.origin.startsWith('rollout/') === true &&
      run.id !== item.run
    )
  }
  return new Map(
    [...health].map(([name, own]) => [name, hasNewerChange(name) ? { ...own, faults: [] } : own]),
  )
}

/** True if the newer spec takes the older change back, or a hand-over in it. */
const reverts = (newer: RolloutItem, older: RolloutItem): boolean => {
  const { base, target, handsOver } = specParamsOf(newer)
  return target === base || specParamsOf(older).handsOver.some((name) => !handsOver.includes(name))
}

/** Returns the open rollouts without the turns that a newly approved one ends at once. */
export const rolloutsReplacedBy = (state: FleetState, newer: Rollout, now: Time): readonly RolloutUpdate[] =>
  openSpecRollouts(state).map((older) => {
    const isKept = keepsTurns(state, older)
    const isSameRevision =
      templateDraftOf(older)?.revision.revision === templateDraftOf(newer)?.revision.revision
    const items = newer.items.filter((item) => {
      const turn = findClusterItem(older, item.name)
      if (!isKept || turn === undefined || reverts(item, turn)) return true
      // A box that has no cluster yet and couldn't be planned is set up as a new box, which gets the newer revision.
      if (templateDraftOf(newer) !== null && item.uid === null && item.state === 'skipped') return true
      return isSameRevision && specParamsOf(item).target === specParamsOf(turn).target
    })
    return { before: older, after: replacedBy(older, { id: newer.id, items }, now) }
  })

export const newerRolloutObstacleOf = (
  state: FleetState,
  rollout: Rollout,
  { name }: RolloutItem,
): Obstacle | null => {
  const open = openSpecRollouts(state)
  const at = open.findIndex(({ id }) => id === rollout.id)
  const newer = open.findLast((other, index) => {
    const item = at !== -1 && index > at ? findClusterItem(other, name) : undefined
    return item !== undefined && other.state !== 'cancelled' && (mayStillStart(item) || isChanging(item))
  })
  if (newer === undefined) return null
  const message = createMessage('rollout.item.newer-rollout', { other: newer.id })
  // A template's rollout can go on from any revision, but a folder's only from the spec that it was planned on.
  if (templateDraftOf(newer) === null)
    return { state: hasPassed(newer).value ? 'skipped' : 'postponed', message }
  return newer.state === 'stopped' ? null : { state: 'postponed', message }
}
