import type { HostId } from '@drover/protocol'
import type { TaskFailure } from '../../fleet/state/tasks.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** Why a template has last failed to create a cluster on a host. */
export const templateFailuresOf = defineFeatureState(
  () => new Map<HostId, TaskFailure & { readonly input: string }>(),
)
