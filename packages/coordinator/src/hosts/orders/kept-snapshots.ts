import type { Action, HostId, ResolvedConfig, SnapshotFact } from '@drover/protocol'
import { findOnlyCopies } from '../../core/backups/only-copies.ts'
import { provedSnapshotsOf } from '../../fleet/state/proved-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'

const stayingServersOf = ({ roles, leaving = [], lost = {} }: ResolvedConfig, leaver: HostId): HostId[] =>
  serverIdsIn(roles).filter((id) => id !== leaver && !leaving.includes(id) && !Object.hasOwn(lost, id))

/** Returns the snapshots that the uninstall of a server must keep, and undefined for any other step. */
export const keptSnapshotsOf = (
  state: FleetState,
  resolved: ResolvedConfig | null,
  { kind, host, params }: Action,
): readonly string[] | undefined => {
  if (kind !== 'k3s.uninstall' || params.role !== 'server') return undefined
  const snapshotsOn = (id: HostId): readonly SnapshotFact[] =>
    state.hosts.get(id)?.facts?.value.facts.snapshots ?? []
  return findOnlyCopies({
    cluster: params.cluster,
    onHost: snapshotsOn(host),
    proved: provedSnapshotsOf(state, params.cluster),
    remaining:
      resolved === null || params.request !== undefined
        ? null
        : {
            incarnation: resolved.incarnation,
            snapshots: stayingServersOf(resolved, host).flatMap(snapshotsOn),
          },
  })
}
