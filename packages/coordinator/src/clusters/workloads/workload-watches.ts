import type { HostId, RunWorkloads, Time, WorkloadReading } from '@drover/protocol'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** What a cluster's run knows about workloads. `interrupted` is stored, and changed only after a commit. */
export type WorkloadWatch = {
  readonly run: string
  readonly loadedAt: Time
  interrupted: RunWorkloads['interrupted']
  /** The workloads that the run doesn't wait for. It is stored with `interrupted`, and null until then. */
  downBefore: readonly string[] | null
  /** The reports that the run waits for. A new entry replaces one whose answer would be out of date. */
  readings: RunWorkloads['readings']
  /** When each reading was answered. */
  readonly readAt: WeakMap<WorkloadReading, Time>
  /**
   * The hosts outside `interrupted` that have a wait to skip: those whose steps couldn't begin because no
   * server reported on their workloads, and the server that has restored the cluster.
   */
  readonly skippable: Set<HostId>
}

export const WORKLOADS_TASK = 'read-workloads'

/** The watch of each cluster that has an unfinished run. */
export const workloadWatchesOf = defineFeatureState(() => new Map<string, WorkloadWatch>())
