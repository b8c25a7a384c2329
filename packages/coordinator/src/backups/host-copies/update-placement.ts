import { type HostId, isBelowFloor } from '@drover/protocol'
import { hasLabels } from '@drover/protocol/summary'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import {
  isSameMachine,
  type Obstacle,
  placeCopies,
  type PlacementHost,
  type SeriesPlacement,
} from '../../core/backups/place-copies.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isCloned } from '../../fleet/state/queries.ts'
import { isHolderFailing, hostCopyStateOf } from '../catalog/host-copy-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'

type Deps = ChangeDeps & Pick<Context, 'hub' | 'location'>

/** How long a holder may be offline before another host replaces it. This is long enough for a reboot. */
const REPLACE_AFTER_MS = 900_000

export const seriesOfCluster = ({ uid }: Pick<ClusterRow, 'uid'>): string => `clusters/${uid}`

/** Whether an order would reach the host now. */
export const isReachable = ({ live, hosts }: FleetState, id: HostId): boolean => {
  const host = hosts.get(id)
  return host?.state === 'active' && live.get(id)?.online === true && !isCloned(host) && !isBelowFloor(host)
}

/** Returns the ids of the hosts on the coordinator's machine. */
export const findLocalHosts = (
  { state, hub, location }: Pick<Deps, 'state' | 'hub' | 'location'>,
  machineId: string | null,
): ReadonlySet<HostId> => {
  const coordinator = { machineId, addresses: location.addresses }
  const isLocal = ({ id, machine, address, inventory }: HostRow): boolean =>
    isSameMachine(coordinator, {
      machineId: machine.machineId,
      from: unmapIpv4(hub().session(id)?.address ?? address ?? ''),
      network: inventory.sections.network,
    })
  return new Set([...state.hosts.values()].filter(isLocal).map(({ id }) => id))
}

const placementHostsOf = (
  { state, now }: Deps,
  hosts: readonly HostRow[],
  settings: SettingValue<'backup-hosts'>,
): readonly PlacementHost[] => {
  const only = new Set(settings.only)
  const exclude = new Set(settings.exclude)
  const at = now()
  const isExcluded = (id: HostId): boolean => exclude.has(id) || (only.size > 0 && !only.has(id))
  const obstacleOf = (host: HostRow, isOnline: boolean): Obstacle | null => {
    const { id } = host
    if (isExcluded(id)) return 'excluded'
    if (isBelowFloor(host)) return 'old-agent'
    return isOnline || at - (state.live.get(id)?.onlineAt ?? 0) < REPLACE_AFTER_MS ? null : 'unreachable'
  }
  return hosts.map((host) => {
    const isOnline = isReachable(state, host.id)
    return { id: host.id, labels: host.labels, isOnline, obstacle: obstacleOf(host, isOnline) }
  })
}

/**
 * Whether a template selects this free host for a future cluster. Copies stored there would soon have to move
 * again.
 */
const isFutureBox = (state: FleetState, { id, labels }: HostRow): boolean =>
  clusterOfHost(state, id) === null &&
  [...state.templates.values()].some(({ current }) => hasLabels(labels, current.select))

const previousHolders = async ({ db, state }: Deps): Promise<ReadonlyMap<string, readonly HostId[]>> => {
  const { placements } = hostCopyStateOf(state)
  return placements === null
    ? new Map(Object.entries(await readSettingOrDefault(db, 'backup-holders')))
    : new Map([...placements].map(([series, { holders }]) => [series, holders]))
}

/** Chooses the holders of every series, and stores the choice if it has changed. */
export const updatePlacement = async (
  context: Deps,
  {
    settings,
    local,
  }: { readonly settings: SettingValue<'backup-hosts'>; readonly local: ReadonlySet<HostId> },
): Promise<ReadonlyMap<string, SeriesPlacement>> => {
  const { state } = context
  const previous = await previousHolders(context)
  const holding = new Set([...previous.values()].flat())
  // Until a new host has sent its addresses, it may be the coordinator's machine.
  const known = [...state.hosts.values()].filter(
    (host) =>
      host.state === 'active' &&
      (host.inventory.sections.network !== undefined || holding.has(host.id)) &&
      !isFutureBox(state, host),
  )
  const others = known.filter(({ id }) => !local.has(id))
  const now = context.now()
  const placements = placeCopies({
    hosts: placementHostsOf(context, others, settings),
    localHosts: known.filter(({ id }) => local.has(id)),
    clusters: [...state.clusters.values()].map((cluster) => ({
      series: seriesOfCluster(cluster),
      roles: cluster.resolved.roles,
      spread: cluster.spec.servers.spread,
      storesBackups: cluster.spec.storesBackups,
    })),
    isChosenByAdmin: settings.only.length > 0,
    previous: (series) => previous.get(series) ?? [],
    isFailing: (host, series) => isHolderFailing(hostCopyStateOf(state).holders.get(host), series, now),
  })
  const chosen = [...placements].map(([series, { holders }]) => [series, holders] as const)
  if (chosen.some(([series, holders]) => holders.join() !== (previous.get(series) ?? []).join()))
    await context.withLock(() =>
      commit(context, { settings: [{ key: 'backup-holders', value: Object.fromEntries(chosen) }] }),
    )
  hostCopyStateOf(state).placements = placements
  hostCopyStateOf(state).localHosts = local
  return placements
}
