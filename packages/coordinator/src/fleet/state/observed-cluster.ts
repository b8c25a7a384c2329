import {
  type Fact,
  type HostId,
  type HostView,
  type ObservedNode,
  type ResolvedConfig,
  STALE_AFTER_MS,
  type View,
} from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow, StoredFacts } from '../../store/hosts.ts'
import { nodeNameOfHost } from './host-name.ts'
import { nodeStateOf } from './measured.ts'
import { isHostOnline, serverIdsIn } from './queries.ts'
import type { FleetState } from './fleet-state.ts'

type Nodes = Readonly<Record<string, ObservedNode>>

export type ClusterObservation = {
  readonly resolved: ResolvedConfig['node']
  readonly ready: Fact<boolean>
  readonly nodes: Nodes | null
  /** The Nodes as reported by the server that manages labels. Other servers refresh labels less often. */
  readonly labelled: Nodes | null
} | null

export const apiIn = (observation: ClusterObservation): Pick<View['facts'], 'api'> =>
  observation === null
    ? {}
    : { api: { value: observation.ready.value ? 'up' : 'down', seenAt: observation.ready.seenAt } }

/**
 * Combines the servers' reports, ignoring those much older than the newest. The API is ready if any connected
 * server says so, and the Nodes come from the newest report that has them. A server that is still starting
 * reports neither.
 */
export const observeCluster = (
  state: FleetState,
  { roles, seed, node }: Pick<ResolvedConfig, 'roles' | 'seed' | 'node'>,
): ClusterObservation => {
  const seen = serverIdsIn(roles).flatMap((id) => {
    const host = state.hosts.get(id)
    return host === undefined || host.facts === null
      ? []
      : [{ ...host.facts, id, online: isHostOnline(state, host) }]
  })
  const byAge = seen.toSorted((a, b) => b.seenAt - a.seenAt)
  const [newest] = byAge
  if (newest === undefined) return null
  const fresh = byAge.filter(({ seenAt }) => newest.seenAt - seenAt <= STALE_AFTER_MS.host)
  const { seenAt, value } =
    fresh.find((facts) => facts.online && facts.value.cluster?.ready === true) ?? newest
  const reports = fresh.filter((facts) => (facts.value.cluster?.nodes ?? null) !== null)
  return {
    resolved: node,
    ready: { value: value.cluster?.ready === true, seenAt },
    nodes: reports[0]?.value.cluster?.nodes ?? null,
    labelled: nodesFromLabelServer(reports, seed),
  }
}

type ServerReport = { readonly id: string; readonly value: StoredFacts['value'] }

/**
 * Returns the Nodes as reported by the server that manages labels: the first server, or else another. The
 * planner picks that server the same way.
 */
const nodesFromLabelServer = (reports: readonly ServerReport[], seed: HostId): Nodes | null =>
  (reports.find(({ id }) => id === seed) ?? reports[0])?.value.cluster?.nodes ?? null

/** Returns the reported Node with this name, or undefined if there is none or no report. */
export const nodeIn = (nodes: Nodes | null | undefined, name: string): ObservedNode | undefined =>
  nodes && Object.hasOwn(nodes, name) ? nodes[name] : undefined

/**
 * A cluster as its servers currently observe it: the API's state, all Nodes by name, and each host's Node
 * state.
 */
export type ObservedCluster = Pick<View['facts'], 'api'> & {
  readonly nodes: Readonly<Record<string, ObservedNode>>
  readonly nodeOf: (host: HostRow) => HostView['external']['node']
}

/**
 * Returns a cluster's API and Node state for list views, which is much cheaper than building the planner's
 * full view.
 */
export const observedClusterOf = (state: FleetState, { resolved }: ClusterRow): ObservedCluster => {
  const observation = observeCluster(state, resolved)
  return {
    ...apiIn(observation),
    nodes: observation?.nodes ?? {},
    nodeOf: (host) => nodeOf(host, observation).node,
  }
}

/** Returns the state of the host's Node, as the servers report it. */
export const nodeOf = (
  host: HostRow,
  observation: ClusterObservation,
): Pick<HostView['external'], 'node' | 'kubelet' | 'drained' | 'given'> => {
  if (observation === null || observation.nodes === null) return {}
  const name = nodeNameOfHost({ node: observation.resolved }, host)
  const node = nodeIn(observation.nodes, name)
  const given = nodeIn(observation.labelled, name)?.given
  return {
    ...(given === undefined ? {} : { given }),
    node: nodeStateOf(node),
    kubelet: node === undefined || node.version === '' ? null : node.version,
    drained: node?.drained === true,
  }
}
