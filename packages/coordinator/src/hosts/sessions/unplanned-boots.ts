import type { HostId, Time } from '@drover/protocol'
import type { UnplannedBoot } from '../../core/notify/unplanned-restart.ts'
import { mayBeSwitchedOff } from '../../core/run/absence.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isAbsenceExpected } from './expected-absence.ts'

/** Each cluster's servers that have booted without a reboot or shutdown by Drover, until it has started. */
export const unplannedBootsOf = defineFeatureState(() => new Map<string, Map<HostId, UnplannedBoot>>(), {
  onClusterDeleted: deleteKey,
})

/** The hosts that haven't yet said how their previous boot ended, and how often they were asked. */
export const unexplainedBootsOf = defineFeatureState(() => new Map<HostId, number>())

/** Call it for the first session after a reboot, before the host counts as online. */
export const recordIfUnplanned = (state: FleetState, { id, name }: HostRow, now: Time): void => {
  if (isAbsenceExpected(state, id, now)) return
  unexplainedBootsOf(state).set(id, 0)
  const cluster = clusterOfHost(state, id)
  if (cluster?.resolved.roles[id] !== 'server' || mayBeSwitchedOff(cluster)) return
  const boots = unplannedBootsOf(state)
  boots.set(cluster.name, new Map(boots.get(cluster.name)).set(id, { host: name, at: now }))
}
