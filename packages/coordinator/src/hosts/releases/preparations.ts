import type { HostId, Time } from '@drover/protocol'
import type { HostDownloads, PreparationResult } from '../../core/releases/preparation.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'

/** How far a cluster's next upgrade is prepared. It isn't stored: after a restart, the hosts are asked again. */
export type Preparation = {
  /** Identifies the upgrade. */
  readonly key: string
  readonly version: string
  readonly plannedAt: Time
  readonly downloads: ReadonlyMap<HostId, HostDownloads>
  readonly openOrders: Map<HostId, string>
  readonly results: Map<HostId, PreparationResult>
}

export const preparationsOf = defineFeatureState(() => new Map<string, Preparation>(), {
  onClusterDeleted: deleteKey,
})
