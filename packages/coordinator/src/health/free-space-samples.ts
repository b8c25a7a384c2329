import type { HostId } from '@drover/protocol'
import type { FreeSpaceSample } from '../store/setting-values.ts'
import { defineFeatureState, deleteKey } from '../fleet/state/feature-state.ts'

/** Each host's daily free disk space samples. */
export const freeSpaceSamplesOf = defineFeatureState(() => new Map<HostId, readonly FreeSpaceSample[]>(), {
  onHostRemoved: deleteKey,
})
