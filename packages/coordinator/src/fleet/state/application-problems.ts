import type { ClusterSpec } from '@drover/protocol'
import type { ApplicationProblem } from '@drover/protocol/health'
import { mergeProblems } from '../../core/health/application-problems.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from './fleet-state.ts'
import { isHostOnline, memberHostsOf } from './queries.ts'

/** Returns what the connected servers report about the applications that the spec doesn't exclude. */
export const reportedProblemsOf = (
  state: FleetState,
  {
    spec,
    resolved: { roles },
  }: Pick<ClusterRow, 'resolved'> & { readonly spec: Pick<ClusterSpec, 'applicationHealth'> },
): readonly ApplicationProblem[] =>
  mergeProblems(
    spec,
    memberHostsOf(state, roles)
      .filter((host) => roles[host.id] === 'server' && isHostOnline(state, host))
      .map(({ facts }) => facts?.value.facts.applications ?? []),
  )
