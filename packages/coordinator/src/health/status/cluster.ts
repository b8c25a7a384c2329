import {
  type ClusterResponse,
  displayedK3sVersion,
  type Finding,
  type HostFacts,
  type HostId,
  type ResolvedConfig,
  STALE_AFTER_MS,
} from '@drover/protocol'
import { apiUrl } from '../../core/api-url.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { confirmedNodeLookup, newestServerReportAt, type NodeLookup } from '../../clusters/confirmed-node.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { type ObservedCluster, observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberIdsIn } from '../../fleet/state/queries.ts'
import { createAdviser } from '../advice.ts'
import { addonsView } from './addons.ts'
import { autoPatchView } from './auto-patch.ts'
import { etcdView } from './etcd.ts'
import { findRefusedBackupUploads } from '../findings/backups.ts'
import { schedulesView } from './schedules.ts'
import { findingView, waitView, serversFirst } from '../../clusters/plans/plan-view.ts'
import { findClusterProblems, type InspectedStatus } from '../findings/cluster-findings.ts'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { firewallView } from './ports.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'
import { poweredOffViewOf } from '../../fleet/state/host-power.ts'

type Member = ClusterResponse['members'][number]
type MemberRole = [HostId, Member['role']]
type ViewInputs = { readonly cluster: ClusterRow; readonly nodeOf: NodeLookup; readonly now: number }

const memberView = (
  state: FleetState,
  [id, role]: MemberRole,
  { cluster, nodeOf, now }: ViewInputs,
): Member => {
  const host = state.hosts.get(id)
  const { ip = '', name: nodeName, externalIps } = cluster.resolved.node[id] ?? {}
  if (host === undefined) return { host: hostNameOf(state, id), role, ip, ...UNKNOWN_MEMBER }
  const { own, seenAt } = plannerFactsOf(host)
  const isKnown = seenAt !== null
  const online = isHostOnline(state, host)
  return {
    host: host.name,
    role,
    ip,
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(externalIps === undefined ? {} : { externalIps: [...externalIps] }),
    online,
    ...poweredOffViewOf(state, id, now),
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

/**
 * Returns the virtual IP and the online hosts that recently reported holding it, as of `now` (ms). Empty if
 * the spec has no virtual IP.
 */
export const vipView = (
  state: FleetState,
  { spec, resolved }: ClusterRow,
  now: number,
): Pick<ClusterResponse, 'vip'> => {
  if (spec.vip === undefined) return {}
  const hosts = memberIdsIn(resolved.roles).flatMap((id) => {
    const host = state.hosts.get(id)
    if (host === undefined || !isHostOnline(state, host)) return []
    const { own, seenAt } = plannerFactsOf(host)
    return own.vip.holds && hasFreshReport({ seenAt }, now) ? [host.name] : []
  })
  return { vip: { address: spec.vip.address, hosts } }
}

const reasonsView = memoizeByIdentity((why: ResolvedConfig['why']): ClusterResponse['why'] =>
  why.map((message) => ({ code: message.code, args: { ...message.args } })),
)

const apiStateOf = (api: ObservedCluster['api'], now: number): ClusterResponse['api'] =>
  api !== undefined && now - api.seenAt <= STALE_AFTER_MS.host ? api.value : 'unknown'

type Inspection = InspectedStatus & { readonly problems: readonly Finding[] }

/** Returns the status of a cluster's schedules, etcd and add-ons as of `now` (ms), and its problems. */
export const inspectCluster = (state: FleetState, cluster: ClusterRow, now: number): Inspection => {
  const status = {
    schedules: schedulesView(state, cluster, now),
    etcd: etcdView(state, cluster, now),
    addons: addonsView(state, cluster, now),
  }
  return { ...status, problems: findClusterProblems(state, cluster, { ...status, now }) }
}

/** Returns what a cluster is waiting for as of `now` (ms). */
export const currentWaitsView = (
  state: FleetState,
  cluster: ClusterRow,
  now: number,
): ClusterResponse['waits'] => {
  const since = state.waiting.get(cluster.name)
  const { advise } = createAdviser(state, cluster, now)
  return (state.plans.get(cluster.name)?.waits ?? []).map((wait) =>
    waitView(
      state,
      { ...wait, reason: advise(wait.reason), endsWhen: advise(wait.endsWhen) },
      since?.get(wait.key) ?? null,
    ),
  )
}

/** Builds a cluster's API response as of `now` (ms). `pending` is the ID of a plan that awaits approval. */
export const clusterView = (
  state: FleetState,
  cluster: ClusterRow,
  options: { readonly now: number; readonly pending: string | null },
): ClusterResponse => {
  const { now, pending } = options
  const observation = observedClusterOf(state, cluster)
  const nodeOf = confirmedNodeLookup(state, cluster, observation)
  const reading = outageReadingsOf(state).get(cluster.name)
  const round = state.plans.get(cluster.name)
  const api = newestServerReportAt(state, cluster) === null ? undefined : observation.api
  const { schedules, etcd, addons, problems } = inspectCluster(state, cluster, now)
  const { advise } = createAdviser(state, cluster, now)
  // `problems` names all old Drover agents, and the round only those that it needs.
  const roundFindings = round?.findings.filter(({ said }) => said.code !== 'finding.old-agents') ?? []
  return {
    name: cluster.name as ClusterResponse['name'],
    spec: cluster.spec,
    revision: cluster.revision,
    incarnation: cluster.resolved.incarnation,
    ...templateOf(cluster),
    apiEndpoint: apiUrl(cluster.resolved.apiEndpoint),
    api: apiStateOf(api, now),
    ...vipView(state, cluster, now),
    members: (Object.entries(cluster.resolved.roles) as MemberRole[])
      .map((member) => memberView(state, member, { cluster, nodeOf, now }))
      .toSorted(serversFirst),
    etcd,
    schedules,
    ...(cluster.spec.addons === undefined ? {} : { addons }),
    ...autoPatchView(state, cluster, now),
    ...(reading && { outage: reading.outage }),
    why: reasonsView(cluster.resolved.why),
    run: (state.runs.get(cluster.name)?.id ?? null) as ClusterResponse['run'],
    pending: pending as ClusterResponse['pending'],
    waits: currentWaitsView(state, cluster, now),
    findings: [...roundFindings, ...problems, ...findRefusedBackupUploads(state, cluster)].map((finding) =>
      findingView(state, { ...finding, said: advise(finding.said) }),
    ),
    createdAt: cluster.createdAt,
  }
}

const templateOf = ({ resolved: { template } }: ClusterRow): Pick<ClusterResponse, 'template'> =>
  template === undefined ? {} : { template: { name: template.name, revision: template.revision } }
