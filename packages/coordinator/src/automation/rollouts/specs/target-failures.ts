import { defineFeatureState, deleteKey } from '../../../fleet/state/feature-state.ts'
import type { TaskFailure } from '../../../fleet/state/tasks.ts'

/** `input` identifies the target, so that another one is tried at once. */
type TargetFailure = TaskFailure & { readonly input: string; readonly rollout: string | null }

/** Why a cluster can't be created or brought to its target, by its name. */
export const targetFailuresOf = defineFeatureState(() => new Map<string, TargetFailure>(), {
  onClusterDeleted: deleteKey,
})
