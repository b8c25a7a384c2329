import { type ClusterResponse, displayedK3sVersion, type HostFacts, type HostId } from '@drover/protocol'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { NodeLookup } from '../../fleet/state/confirmed-node.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { isHostOnline, type FleetState } from '../../fleet/state/fleet-state.ts'
import { firewallView } from './firewall.ts'
import { serversFirst } from '../../clusters/plans/servers-first.ts'

type Member = ClusterResponse['members'][number]
type ViewInputs = {
  readonly state: FleetState
  readonly cluster: ClusterRow
  readonly nodeOf: NodeLookup
  readonly now: number
}

/** Builds the API view of a cluster's hosts as of `now` (ms), servers first. */
export const clusterMembersView = (inputs: ViewInputs): Member[] =>
  Object.entries(inputs.cluster.resolved.roles)
    .map(([id, role]) => memberView(inputs, id as HostId, role))
    .toSorted(serversFirst)

const memberView = (
  { state, cluster, nodeOf, now }: ViewInputs,
  id: HostId,
  role: Member['role'],
): Member => {
  const host = state.hosts.get(id)
  const { ip = '', name: nodeName, externalIps } = cluster.resolved.node[id] ?? {}
  if (host === undefined) return { host: hostNameOf(state, id), role, ip, ...UNKNOWN_MEMBER }
  const { own, seenAt } = plannerFactsOf(host)
  const [isKnown, online] = [seenAt !== null, isHostOnline(state, host)]
  return {
    host: host.name,
    role,
    ip,
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(externalIps === undefined ? {} : { externalIps: [...externalIps] }),
    online,
    node: nodeOf(host) ?? 'unknown',
    k3s: isKnown && online ? stateOf(own.k3s) : 'unknown',
    version: displayedK3sVersion(own),
    firewall: isKnown ? firewallView(own.firewall).state : 'unknown',
    seenAt,
    stale: !hasFreshReport({ seenAt }, now),
  }
}

const UNKNOWN_MEMBER = {
  online: false,
  node: 'unknown',
  k3s: 'unknown',
  version: null,
  firewall: 'unknown',
  seenAt: null,
  stale: true,
} as const satisfies Partial<Member>

const stateOf = (unit: HostFacts['k3s']): string => (unit === null ? 'none' : unit.state)
