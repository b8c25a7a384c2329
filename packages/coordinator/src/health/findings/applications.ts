import type { ClusterResponse, Finding } from '@drover/protocol'
import { applicationFindingsOf } from '../../core/health/application-problems.ts'
import { reportedProblemsOf } from '../../fleet/state/application-problems.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'

export const findApplicationProblems = (
  state: FleetState,
  cluster: ClusterRow,
  addons: ClusterResponse['addons'],
): readonly Finding[] =>
  applicationFindingsOf(cluster, reportedProblemsOf(state, cluster), {
    addons,
    outage: outageReadingsOf(state).get(cluster.name)?.outage,
  })
