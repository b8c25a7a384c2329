import type { HostId, StepParams, Time } from '@drover/protocol'
import type { HostDownloads, PreparationResult } from '../../core/releases/preparation.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import { awaitsDownload } from '../../core/run/absence.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** How far a cluster's next upgrade is prepared. It isn't stored: after a restart, the hosts are asked again. */
export type Preparation = {
  /** Identifies the upgrade. */
  readonly key: string
  readonly version: string
  /** The run that continues once the hosts have their files. */
  readonly stoppedRun: string | undefined
  readonly plannedAt: Time
  readonly downloads: ReadonlyMap<HostId, HostDownloads>
  readonly openOrders: Map<HostId, string>
  readonly results: Map<HostId, PreparationResult>
}

export const preparationsOf = defineFeatureState(() => new Map<string, Preparation>(), {
  onClusterDeleted: deleteKey,
})

/**
 * The download after which each cluster's run has last continued. If that stops it again, it has another
 * cause.
 */
export const continuedDownloadsOf = defineFeatureState(() => new Map<string, string>(), {
  onClusterDeleted: deleteKey,
})

export type StoppedDownload = Pick<Preparation, 'key' | 'downloads'> & { readonly stoppedRun: string }

/** A restored database doesn't know whether a person has cancelled its run since. */
export const stoppedDownloadOf = (
  state: FleetState,
  { name, resolved }: ClusterRow,
): StoppedDownload | null => {
  const run = state.runs.get(name)
  if (run === undefined || !awaitsDownload(run) || run.startedAt < (state.recovery.restore?.since ?? 0))
    return null
  const failed = Object.keys(run.attempts).filter(
    (key) => key.startsWith('binary.install@') && run.attempts[key]?.done === 0,
  )
  const downloads = new Map<HostId, HostDownloads>()
  for (const id of memberIdsIn(resolved.roles)) {
    const actionKey = failed.findLast((key) => key.startsWith(`binary.install@${id}#`))
    if (actionKey !== undefined)
      downloads.set(id, { ...(stepParamsOf({ actionKey }) as StepParams<'binary.install'>), pull: [] })
  }
  const key = `download ${run.id} ${[...downloads.keys()].join()}`
  return continuedDownloadsOf(state).get(name) === key ? null : { key, downloads, stoppedRun: run.id }
}
