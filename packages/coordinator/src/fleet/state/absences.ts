import type { HostId, Ms, Time } from '@drover/protocol'
import { type Absence, mayBeSwitchedOff, timeOutside } from '../../core/run/absence.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import type { FleetState } from './fleet-state.ts'
import { clusterOfHost, serverIdsIn } from './queries.ts'

/** Shorter gaps are ignored, so that a box that keeps reconnecting doesn't hold its alerts back. */
const MIN_ABSENCE_MS = 600_000
const MAX_ABSENCES = 10

/** The latest absences of each cluster that may be switched off, since the coordinator has started. */
const absencesOf = defineFeatureState(() => new Map<string, readonly Absence[]>(), {
  onClusterDeleted: deleteKey,
})

/** Returns since when a server of the cluster has been connected, or null if none is. */
export const connectedSinceOf = ({ live }: FleetState, { resolved }: ClusterRow): Time | null => {
  const online = serverIdsIn(resolved.roles)
    .flatMap((id) => live.get(id) ?? [])
    .filter((connection) => connection.online)
  return online.length === 0 ? null : Math.min(...online.map(({ onlineAt }) => onlineAt))
}

/** Returns the last contact with any server, or null while one is connected. It outlasts a restart. */
export const silentSinceOf = (state: FleetState, cluster: ClusterRow): Time | null => {
  if (connectedSinceOf(state, cluster) !== null) return null
  const times = serverIdsIn(cluster.resolved.roles).map(
    (id) => state.live.get(id)?.lastMessageAt ?? state.hosts.get(id)?.facts?.seenAt ?? 0,
  )
  return Math.max(0, ...times)
}

/** Call it before a connecting host counts as online. */
export const recordReturn = (state: FleetState, host: HostId, now: Time): void => {
  const cluster = clusterOfHost(state, host)
  if (cluster?.resolved.roles[host] !== 'server' || !mayBeSwitchedOff(cluster)) return
  const from = silentSinceOf(state, cluster) ?? now
  if (now - from < MIN_ABSENCE_MS) return
  const absences = absencesOf(state)
  absences.set(cluster.name, [...(absences.get(cluster.name) ?? []), { from, to: now }].slice(-MAX_ABSENCES))
}

export const returnedAtOf = (state: FleetState, { name }: ClusterRow): Time | undefined =>
  absencesOf(state).get(name)?.at(-1)?.to

/** Returns how late some work is, without the time in which its box was off. */
export const latenessOf = (
  state: FleetState,
  cluster: ClusterRow,
  { dueAt, now }: { readonly dueAt: Time; readonly now: Time },
): Ms =>
  mayBeSwitchedOff(cluster)
    ? timeOutside(absencesOf(state).get(cluster.name) ?? [], dueAt, silentSinceOf(state, cluster) ?? now)
    : now - dueAt
