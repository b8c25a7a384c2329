// Finds hosts for lost volumes, where both their pods and their bytes fit.
import type { HostId } from '@drover/protocol'
import { roomForMove } from '../../core/volumes/moves.ts'
import {
  guessGroups,
  hostsWithRoom,
  type LostVolume,
  type Room,
  roomKeyOf,
  totalBytesOf,
  withRoomTaken,
} from '../../core/volumes/placement.ts'
import { storageFolderOf } from '../../core/volumes/policy.ts'
import type { DiskSpace } from '../../core/volumes/room.ts'
import { type InspectDeps, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type ClaimGroup, readClaimGroups } from '../volumes/claim-groups.ts'
import { readDiskSpace } from '../volumes/require-room.ts'
import { volumeStatusesOf } from '../volumes/volume-status.ts'

export type PlacementRequest = {
  readonly volumes: readonly LostVolume[]
  /** The hosts that may get them, the best first. */
  readonly hosts: readonly HostRow[]
  /** Those that the cluster can be asked about. The others have yet to join, and any pod may fit on them. */
  readonly nodes: readonly HostRow[]
  /** The volumes that have a host, and may not be written yet. */
  readonly begun?: readonly (Pick<LostVolume, 'name' | 'bytes' | 'storage'> & { readonly host: HostId })[]
}

/** `host` is undefined if no host has room for the group. */
export type Placement = {
  readonly volumes: readonly LostVolume[]
  readonly host: HostRow | undefined
  readonly doPodsFit: boolean
}

/** Each host that is asked starts a process. */
const MAX_CANDIDATES = 30

/** A host's usage is that of the disk with k3s's data, where the volumes are unless they have their own. */
const readDisk = async (
  context: InspectDeps,
  host: HostRow,
  { storage, isDefault }: { readonly storage: string; readonly isDefault: boolean },
): Promise<DiskSpace | null> => {
  const { report } = await inspectServer(context, host, { topic: 'volume-room', params: { storage } })
  return report ?? (isDefault ? ((await readDiskSpace(context, [host]))[0] ?? null) : null)
}

const readRoom = async (
  context: InspectDeps,
  { spec }: ClusterRow,
  { volumes, hosts, begun = [] }: PlacementRequest,
): Promise<Room> => {
  const readings = [...new Set(volumes.map(({ storage }) => storage))].flatMap((storage) =>
    hosts.map(async (host) => {
      const disk = await readDisk(context, host, { storage, isDefault: storage === storageFolderOf(spec) })
      return disk === null ? [] : [[roomKeyOf(host.id, storage), roomForMove(disk)] as const]
    }),
  )
  const room: Room = new Map((await Promise.all(readings)).flat())
  return begun.reduce((left, one) => withRoomTaken(left, one.host, [one]), room)
}

/** The estimate is no reason to refuse a restore. */
const askForGroups = (
  context: InspectDeps,
  cluster: ClusterRow,
  { volumes, nodes }: Pick<PlacementRequest, 'volumes' | 'nodes'>,
): Promise<readonly ClaimGroup[] | null> =>
  nodes.length === 0
    ? Promise.resolve(null)
    : readClaimGroups(context, cluster, { claims: volumes.map(({ name }) => name), hosts: nodes }).catch(
        () => null,
      )

/** `known` is what the cluster has said about the group, if it could be asked. */
type Group = { readonly volumes: readonly LostVolume[]; readonly known?: ClaimGroup }

const groupsOf = (volumes: readonly LostVolume[], known: readonly ClaimGroup[] | null): readonly Group[] =>
  known?.map((one) => ({ volumes: volumes.filter(({ name }) => one.claims.includes(name)), known: one })) ??
  guessGroups(volumes).map((own) => ({ volumes: own }))

/** A pod runs only where all its volumes are, so one that has a host decides for the others. */
const anchorOf = (
  { state, now }: InspectDeps,
  cluster: ClusterRow,
  { known, volumes, begun = [] }: Group & Pick<PlacementRequest, 'begun'>,
): HostId | undefined => {
  const others = known?.claims.filter((claim) => volumes.every(({ name }) => name !== claim)) ?? []
  if (others.length === 0) return undefined
  const intact = volumeStatusesOf(state, cluster, now()).filter(({ loss }) => loss === null)
  return (
    begun.find(({ name }) => others.includes(name))?.host ??
    intact.find(({ name }) => others.includes(name))?.host?.id
  )
}

const chooseHost = async (
  context: InspectDeps,
  cluster: ClusterRow,
  { volumes, known, candidates, nodes }: Group & Record<'candidates' | 'nodes', readonly HostRow[]>,
): Promise<Placement> => {
  const [first] = candidates
  if (first === undefined || known === undefined || !nodes.includes(first) || known.host === first)
    return { volumes, host: first, doPodsFit: true }
  const joined = candidates.filter((host) => nodes.includes(host))
  const [group] = (await askForGroups(context, cluster, { volumes, nodes: joined })) ?? []
  const host = group?.host ?? candidates.find((one) => !joined.includes(one))
  return { volumes, host: host ?? first, doPodsFit: host !== undefined }
}

/** Places the largest group first, because the small ones fit into what is left. */
export const placeVolumes = async (
  context: InspectDeps,
  cluster: ClusterRow,
  request: PlacementRequest,
): Promise<readonly Placement[]> => {
  const { volumes, nodes, begun = [] } = request
  if (volumes.length === 0) return []
  const known = await askForGroups(context, cluster, request)
  const isNamed = (host: HostRow): boolean =>
    volumes.some(({ preferred }) => preferred === host.id) || known?.some((one) => one.host === host) === true
  const hosts = request.hosts.filter((host, at) => at < MAX_CANDIDATES || isNamed(host))
  let room = await readRoom(context, cluster, { ...request, hosts })
  const groups = groupsOf(volumes, known).toSorted(
    (a, b) => totalBytesOf(b.volumes) - totalBytesOf(a.volumes),
  )
  const placements: Placement[] = []
  for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
    const anchorId = anchorOf(context, cluster, { ...group, begun })
    const anchor = request.hosts.find(({ id }) => id === anchorId)
    const allowed = anchor === undefined ? hosts : [anchor]
    const ids = hostsWithRoom(
      group.volumes,
      allowed.map(({ id }) => id),
      room,
    )
    // A guess may have joined claims that share no pod.
    if (ids.length === 0 && group.known === undefined && group.volumes.length > 1) {
      groups.unshift(
        ...group.volumes.toSorted((a, b) => b.bytes - a.bytes).map((one) => ({ volumes: [one] })),
      )
      continue
    }
    const candidates = ids.flatMap((id) => allowed.find((host) => host.id === id) ?? [])
    const placement = await chooseHost(context, cluster, { ...group, candidates, nodes })
    if (placement.host !== undefined) room = withRoomTaken(room, placement.host.id, group.volumes)
    placements.push(placement)
  }
  return placements
}

export const placementOf = (placements: readonly Placement[], claim: string): Placement | undefined =>
  placements.find(({ volumes }) => volumes.some(({ name }) => name === claim))
