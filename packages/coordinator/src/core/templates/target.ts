// A cluster stores the revision that it should reach. A rollout is only one attempt to get it there.
import type { HostId } from '@drover/protocol'
import { isChanging, type Rollout, type RolloutItem } from '../rollouts/rollout.ts'
import type { AppliedChange } from './applied-changes.ts'
import type { TemplateRecord, TemplateRevision } from './template.ts'

export type Target = {
  readonly template: string
  readonly revision: number
  /** The host on which the cluster is created. An existing cluster may have another one by now. */
  readonly host: HostId
  /** The labels as they were approved. A later change needs another approval. */
  readonly labels: Readonly<Record<string, string>>
  /** The digest of the cluster's spec when the target was planned. */
  readonly base: string | null
  /** The rollout that raised it and the plan that was reviewed. Null for a box that was admitted later. */
  readonly rollout: string | null
  readonly plan: string | null
  /** True once the cluster has the revision's spec. Its spec run does the rest. */
  readonly isApplied: boolean
}

export type TargetOfCluster = { readonly cluster: string; readonly target: Target }

export type ClusterTarget = {
  readonly current: Target | null
  /** Applies again if `current` is withdrawn. */
  readonly previous: Target | null
  /** The add-ons whose hand-over is approved, and hasn't reached the cluster. Cancelling doesn't end that. */
  readonly handOvers: readonly string[]
  /** Absent until a release from 0.36.0 on has created or changed the cluster. */
  readonly changes?: readonly AppliedChange[] | undefined
}

export const NO_TARGET: ClusterTarget = { current: null, previous: null, handOvers: [] }

export const raisedTo = (current: Target, before: ClusterTarget = NO_TARGET): ClusterTarget => {
  const isRepeated = current.rollout !== null && before.current?.rollout === current.rollout
  return { ...before, current, previous: isRepeated ? before.previous : before.current }
}

export const withdrawn = (before: ClusterTarget): ClusterTarget => ({
  ...before,
  current: before.previous,
  previous: null,
})

/** A box that was created too late for a revision's rollout gets that revision once it is proven. */
export const followingRevision = (before: ClusterTarget, revision: number): ClusterTarget =>
  before.current === null || before.current.revision >= revision
    ? before
    : raisedTo(
        { ...before.current, revision, base: null, rollout: null, plan: null, isApplied: false },
        before,
      )

/** A template keeps no other revisions than these. */
export const findRevision = (
  record: TemplateRecord | undefined,
  number: number,
): TemplateRevision | undefined =>
  [record?.current, record?.proven, record?.fallback].find((one) => one?.revision === number) ?? undefined

/** `check` only plans, to learn whether a blocked box can have another turn in its rollout. */
export type TargetAction = 'apply' | 'check' | 'wait' | 'withdraw'

type TargetInput = {
  readonly record: TemplateRecord | undefined
  /** The target's rollout and the cluster's item, while that rollout is open. */
  readonly turn: { readonly rollout: Rollout; readonly item: RolloutItem } | undefined
  /** True if a person has given the cluster another spec since the approval. */
  readonly isOverridden: boolean
  /** True while a rollout of the target's revision is paused or stopped. */
  readonly isHeld: boolean
}

const actionInRollout = (turn: TargetInput['turn']): TargetAction => {
  if (turn === undefined || turn.rollout.state === 'cancelled' || turn.item.state === 'skipped')
    return 'withdraw'
  return turn.rollout.state === 'running' && isChanging(turn.item) ? 'apply' : 'check'
}

/** Decides what happens to a target that isn't applied yet. */
export const decideTarget = (
  { revision, rollout }: Target,
  { record, turn, isOverridden, isHeld }: TargetInput,
): TargetAction => {
  if (isOverridden || findRevision(record, revision) === undefined) return 'withdraw'
  if (rollout !== null) return actionInRollout(turn)
  return record?.proven?.revision === revision && !isHeld ? 'apply' : 'wait'
}
