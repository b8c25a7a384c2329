import { type HostId, type HostView, type PlannerInput, POWERED_OFF_BOOT, type Time } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'
import { openRunOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import { isPoweredOff } from '../../fleet/state/host-power.ts'

/** Returns the hosts that the cluster's open run has drained since a time. */
const evictedHosts = (state: FleetState, cluster: string, since: Time): ReadonlySet<unknown> => {
  const run = openRunOf(state, cluster)
  if (run === null) return new Set()
  const drains = [...state.orders.values()].filter(
    (order) => order.run === run.id && order.kind === 'node.drain' && order.createdAt >= since,
  )
  return new Set(drains.filter((order) => order.state.kind === 'done').map(({ change }) => change))
}

/** A Node stays Ready throughout a quick reboot, so only the host's own check proves that its kubelet is back. */
const passesNodeCheck = ({ facts }: HostRow): boolean => {
  const health = facts?.value.facts.health ?? null
  return health === null || health.node?.status === 'passed' || health.node?.status === 'notApplicable'
}

const mapHosts = (input: PlannerInput, extend: (id: HostId, view: HostView) => HostView): PlannerInput => {
  const hosts = Object.entries(input.view.hosts).map(
    ([id, view]) => [id, extend(id as HostId, view)] as const,
  )
  return { ...input, view: { ...input.view, hosts: Object.fromEntries(hosts) } }
}

/** Adds each host's boot, which is {@link POWERED_OFF_BOOT} while it is off. */
export const withShutdownFacts = (state: FleetState, input: PlannerInput): PlannerInput =>
  mapHosts(input, (id, view) => {
    const boot = isPoweredOff(state, id, input.now) ? POWERED_OFF_BOOT : state.hosts.get(id)?.facts?.boot
    return boot === undefined ? view : { ...view, external: { ...view.external, boot } }
  })

/** Adds the facts that only drains and reboots read, for a request that was made at `askedAt`. */
export const withMaintenanceFacts = (state: FleetState, input: PlannerInput, askedAt: Time): PlannerInput => {
  const cluster = state.clusters.get(input.view.cluster)
  if (cluster === undefined) return input
  const { nodes } = observedClusterOf(state, cluster)
  const evicted = evictedHosts(state, cluster.name, askedAt)
  const extend = (id: HostId, view: HostView): HostView => {
    const host = state.hosts.get(id)
    if (host === undefined) return view
    const boot = host.facts?.boot
    const node = nodes[nodeNameOfHost(cluster.resolved, host)]
    const healthy = node?.ready === true && node.declaredOff !== true && passesNodeCheck(host)
    const facts = { ...(boot === undefined ? {} : { boot }), healthy, evicted: evicted.has(id) }
    return { ...view, external: { ...view.external, ...facts } }
  }
  return mapHosts(input, extend)
}

/**
 * Adds those facts for the leaving hosts. A new run knows nothing of earlier drains, so its plan counts from
 * now.
 */
export const withRemovalFacts = (state: FleetState, input: PlannerInput, since: Time): PlannerInput => {
  const { leaving = [] } = input.resolved
  if (leaving.length === 0) return input
  const { hosts } = withMaintenanceFacts(state, input, since).view
  return mapHosts(input, (id, view) => {
    if (!leaving.includes(id)) return view
    const { healthy = false, evicted = false } = hosts[id]?.external ?? {}
    return { ...view, external: { ...view.external, healthy, evicted } }
  })
}
