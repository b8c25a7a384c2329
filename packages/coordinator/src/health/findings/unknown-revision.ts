import { compareNames, formatNameList, type Finding } from '@drover/protocol'
import { hostsWithUnknownRevision } from '../../fleet/state/applied-revisions.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { warning } from './levels.ts'

export const findUnknownRevision = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const names = hostsWithUnknownRevision(state, cluster).map(({ name }) => name)
  if (names.length === 0) return []
  const hosts = formatNameList(names.toSorted(compareNames))
  return [warning('finding.revision-unknown', { cluster: cluster.name, hosts })]
}
