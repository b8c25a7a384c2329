import { type Finding, shutdownGraceOf } from '@drover/protocol'
import { notice, warning } from './levels.ts'
import { hasStayedOn } from '../../core/run/shutdown-record.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { memberPowerOf } from '../../fleet/state/host-power.ts'
import { knownLonghornVolumesOf } from '../../fleet/state/longhorn-volumes.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports each host that is still running after its cluster was shut down. */
export const findHostsLeftOn = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const record = state.shutdowns.get(cluster.uid)
  if (record === undefined) return []
  return memberPowerOf(state, cluster)
    .filter((host) => hasStayedOn(record, host))
    .map(({ id }) => {
      const why = record.hosts[id]?.error
      const args = { cluster: cluster.name, host: hostNameOf(state, id) }
      return why === undefined
        ? warning('finding.shutdown.stayed-on', args, [id])
        : warning('finding.shutdown.failed', { ...args, why }, [id])
    })
}

export const findLonghornShutdownOrder = (state: FleetState, cluster: ClusterRow): readonly Finding[] =>
  shutdownGraceOf(cluster.spec) !== undefined &&
  cluster.resolved.storageStopsLast !== true &&
  knownLonghornVolumesOf(state, cluster).count > 0
    ? [notice('finding.longhorn-shutdown-order', { cluster: cluster.name })]
    : []
