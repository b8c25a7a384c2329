import type { ConditionHistories } from '../../core/health/history.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import type { Mute } from '../../store/setting-values.ts'

/** What one evaluation of a cluster's conditions leaves for the next. */
type ConditionMemory = {
  readonly history: ConditionHistories
  /** The last run after which the cluster was found healthy. */
  readonly verifiedRun: string | null
}

/** The history of each cluster's conditions. */
export const conditionMemoriesOf = defineFeatureState(() => new Map<string, ConditionMemory>(), {
  onClusterDeleted: deleteKey,
})

/** Each cluster's muted conditions, by its UID. They are stored, and changed only after a commit. */
export const storedMutesOf = defineFeatureState(() => new Map<string, readonly Mute[]>())

/** The conditions that weren't True when each box had last settled, by its cluster's UID. They are stored too. */
export const settledHealthOf = defineFeatureState(() => new Map<string, readonly string[]>())
