// Reads the volumes' part of the input of `costOfLoss` from the fleet's state.
import type { HostId, Time } from '@drover/protocol'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import {
  COORDINATOR_MACHINE,
  costOfLoss,
  type Loss,
  type LossInput,
  OTHER_STORAGE,
  type VolumeData,
} from '../../core/loss/cost-of-loss.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type CopyLocation, copyLocationsOf } from '../volumes/volume-copies.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import { type VolumeStatus, volumeStatusesOf } from '../volumes/volume-status.ts'

export type MachineOf = (host: HostId) => string

export const NO_VOLUMES: Pick<LossInput, 'volumes' | 'repository'> = {
  volumes: [],
  repository: { createdAt: 0, incomplete: new Set(), copies: [] },
}

/** Returns the names of the volume folders that a host reports. It names only the first few. */
const foldersOn = ({ inventory }: HostRow): readonly string[] =>
  inventory.sections.state?.traits?.volumes?.names ?? []

const dataOfClaim = (
  { name, claim, state, host, history }: VolumeStatus,
  machineOf: MachineOf,
): readonly VolumeData[] => {
  if (claim === undefined || claim.volume === null) return []
  const { local, restore } = claim.volume
  const claimUid = restore === null ? claim.uid : null
  if (local === null) return [{ name, machine: OTHER_STORAGE, history, claimUid }]
  const machine = state === 'lost' || host === undefined ? null : machineOf(host.id)
  return [{ name, machine, history, claimUid }]
}

/** Until a server has reported the claims, the backups and the hosts' folders show which volumes there are. */
const dataWithoutClaims = (
  members: readonly HostRow[],
  all: readonly VolumeStatus[],
  machineOf: MachineOf,
): readonly VolumeData[] => {
  const backedUp = all.flatMap(({ name, history }) => {
    if (history[0]?.isMounted === true) return [{ name, machine: OTHER_STORAGE, history, claimUid: null }]
    const host = members.find(({ id }) => id === history[0]?.host)
    return [{ name, machine: host === undefined ? null : machineOf(host.id), history, claimUid: null }]
  })
  const others = members.flatMap((host) =>
    foldersOn(host)
      .filter((folder) => all.every(({ name }) => name !== folder))
      .map((name) => ({ name, machine: machineOf(host.id), history: [], claimUid: null })),
  )
  return [...backedUp, ...others]
}

/** The copy on an unreachable host doesn't count. */
export const readVolumeData = (
  { state, now }: { readonly state: FleetState; readonly now: Time },
  cluster: ClusterRow,
  machineOf: MachineOf,
): typeof NO_VOLUMES => {
  const { claims, repository, incomplete } = volumesOf(state, cluster)
  const all = volumeStatusesOf(state, cluster, now)
  const volumes =
    claims === null
      ? dataWithoutClaims(memberHostsOf(state, cluster.resolved.roles), all, machineOf)
      : all.flatMap((status) => dataOfClaim(status, machineOf))
  if (repository === null) return { ...NO_VOLUMES, volumes }
  const machineOfCopy = ({ host, isOffSite }: CopyLocation): string | null => {
    if (isOffSite) return null
    return host === null ? COORDINATOR_MACHINE : machineOf(host)
  }
  const copies = copyLocationsOf(state, cluster)
    .filter(({ host }) => host === null || state.live.get(host)?.online === true)
    .map((location) => ({ machine: machineOfCopy(location), held: location.copy.held }))
  return { volumes, repository: { createdAt: repository.createdAt ?? 0, incomplete, copies } }
}

/** Names the data that the loss of a host may include, although `costOfLoss` can't count it. */
export const describeUncounted = (state: FleetState, cluster: ClusterRow): readonly string[] => {
  const { claims, read } = volumesOf(state, cluster)
  const bound = [...(claims ?? [])].flatMap(([name, { volume }]) =>
    volume === null ? [] : [{ name, volume }],
  )
  const elsewhere = bound.filter(({ volume }) => volume.local === null).length
  const known = new Set(bound.flatMap(({ name, volume }) => [name, `${name} (${volume.name})`]))
  const members = claims === null ? [] : memberHostsOf(state, cluster.resolved.roles)
  const unclaimed = members.flatMap(foldersOn).filter((folder) => !known.has(folder))
  return [
    ...((read?.error ?? null) === null
      ? []
      : ["volumes that Drover doesn't know, because the claims can't be read"]),
    ...(elsewhere === 0
      ? []
      : [`${pluralize(elsewhere, 'volume')} on other storage, such as Longhorn or NFS`]),
    ...(unclaimed.length === 0 ? [] : [`folders without a claim (${formatNameList(unclaimed)})`]),
  ]
}

/** Returns what the loss of a host costs its volumes, while the coordinator and its backups stay. */
export const volumeLossOfHost = (
  source: { readonly state: FleetState; readonly now: Time },
  cluster: ClusterRow,
  host: HostId | typeof OTHER_STORAGE,
): Loss['volumes'] => {
  const objects = { servers: [], stored: [], coordinatorBackups: [] }
  const input = { ...objects, ...readVolumeData(source, cluster, (id) => id), now: source.now }
  return costOfLoss(input, (machine) => machine === host).volumes
}
