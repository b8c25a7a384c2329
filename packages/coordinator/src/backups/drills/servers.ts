import type { Snapshot, StepParams } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { findArtifacts } from '../../hosts/releases/find-artifacts.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isFullByReport } from '../../fleet/state/etcd-reports.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'

/**
 * Whether a member reports that etcd is full. Drills don't run then, because they would compete for the
 * servers' disks with the work that frees etcd's space.
 */
export const isEtcdFull = (state: FleetState, { resolved: { roles } }: ClusterRow): boolean =>
  memberHostsOf(state, roles).some(({ facts }) => facts !== null && isFullByReport(facts.value.facts))

const leadsEtcd = ({ facts }: HostRow): number => {
  const etcd = facts?.value.facts.etcd ?? null
  return etcd !== null && etcd.leader === etcd.id ? 1 : 0
}

const memoryOf = ({ inventory }: HostRow): number => inventory.sections.hardware?.memoryMb ?? 0

/** Returns a cluster's online servers in the order to try them: the largest first, and etcd's leader last. */
export const onlineServersOf = (state: FleetState, { resolved }: ClusterRow): readonly HostRow[] =>
  memberHostsOf(state, resolved.roles)
    .filter(({ id }) => resolved.roles[id] === 'server' && resolved.leaving?.includes(id) !== true)
    .filter((host) => canTakeOrders(state, host))
    .toSorted((a, b) => leadsEtcd(a) - leadsEtcd(b) || memoryOf(b) - memoryOf(a))

/** Finds the k3s binary that wrote a snapshot, for a host. Returns null if its checksum is unknown. */
export const findDrillBinary = async (
  context: Pick<Context, 'db' | 'state' | 'dataDir' | 'releases'>,
  { spec }: ClusterRow,
  { host, snapshot: { version } }: { readonly host: HostRow; readonly snapshot: Snapshot },
): Promise<StepParams<'backup.drill'>['k3s'] | null> => {
  const arch = host.inventory.sections.hardware?.os.arch ?? 'amd64'
  const installed = host.facts?.value.facts.binary
  if (installed?.version === version) return { arch, sha256: installed.sha256, origin: spec.k3s.origin }
  const origin = spec.k3s.origin === 'release' ? 'release' : 'cache'
  const { artifacts } = await findArtifacts(context, { ...spec, k3s: { version, origin } }, new Set([arch]))
  const sha256 = artifacts[arch]?.binary
  return sha256 === undefined ? null : { arch, sha256, origin }
}

export const missingBinaryReason = ({ version }: Snapshot): string =>
  `k3s ${version} isn't available: add it with drover artifacts import FILE --version ${version}`
