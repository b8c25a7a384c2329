import { type ClusterSpec, isBelowFloor } from '@drover/protocol'
import { type ApplicationProblem, REPORT_INCOMPLETE } from '@drover/protocol/health'
import { mergeProblems } from '../../core/health/application-problems.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { isHostOnline, memberHostsOf } from './queries.ts'

type Cluster = Pick<ClusterRow, 'resolved'>

const onlineServersOf = (state: FleetState, { resolved: { roles } }: Cluster): readonly HostRow[] =>
  memberHostsOf(state, roles).filter((host) => roles[host.id] === 'server' && isHostOnline(state, host))

/** Returns what the connected servers report about the applications that the spec doesn't exclude. */
export const reportedProblemsOf = (
  state: FleetState,
  cluster: Cluster & { readonly spec: Pick<ClusterSpec, 'applicationHealth'> },
): readonly ApplicationProblem[] =>
  mergeProblems(
    cluster.spec,
    onlineServersOf(state, cluster).map(({ facts }) => facts?.value.facts.applications ?? []),
  )

type Coverage = 'complete' | 'cut' | 'unread'

const coverageOf = (host: HostRow): Coverage => {
  if (isBelowFloor(host)) return 'unread'
  const { status, reason } = host.facts?.value.facts.health?.applications ?? {}
  if (status === 'passed') return 'complete'
  return reason === REPORT_INCOMPLETE ? 'cut' : 'unread'
}

/** Only a complete report shows that an application without a problem is fine. One server's is enough. */
export const applicationCoverageOf = (state: FleetState, cluster: Cluster): Coverage => {
  const all = onlineServersOf(state, cluster).map(coverageOf)
  return (['complete', 'cut'] as const).find((one) => all.includes(one)) ?? 'unread'
}
