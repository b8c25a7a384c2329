import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { callApi } from '../coordinator/call-api.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost, processOrders } from '../coordinator/scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from '../coordinator/scripted-host-types.ts'

const MAX_SECONDS = 200

export type ClusterShape = { readonly servers: number; readonly agents: number }

/** A cluster of scripted hosts, servers first, with its Nodes once it is up. */
type FleetCluster = {
  readonly name: string
  readonly hosts: readonly ScriptedHost[]
  readonly servers: number
  readonly nodes: ScriptedNodes
}

const namesOf = (hosts: readonly ScriptedHost[]): string =>
  `{ names: [${hosts.map((host) => host.name).join(', ')}] }`

export const fleetSpecOf = ({ name, hosts, servers }: FleetCluster): string => `cluster: ${name}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: ${namesOf(hosts.slice(0, servers))}
${hosts.length > servers ? `agents: ${namesOf(hosts.slice(servers))}` : ''}
network: { node: 172.16.0.0/12, pods: 10.64.0.0/12 }
`

const hostsOf = (index: number, size: number): readonly ScriptedHost[] =>
  Array.from({ length: size }, (_, offset) => {
    const number = index * size + offset
    const ip = `172.16.${String(number >> 8)}.${String(number & 255)}`
    return makeScriptedHost({ name: `host-${String(number)}`, ip })
  })

const approve = async (coordinator: TestCoordinator, token: string, cluster: FleetCluster): Promise<void> => {
  const { json } = await callApi(coordinator, `POST /api/v1/clusters/${cluster.name}/forecast`, {
    token,
    body: { spec: fleetSpecOf(cluster) },
  })
  const body = { hash: json['hash'] }
  const answer = await callApi(coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    token,
    body,
  })
  if (answer.status !== 201) throw new Error(`${cluster.name}: ${answer.text}`)
}

/**
 * Advances second by second until all clusters are up: reconciles each unfinished cluster, and lets its hosts
 * execute their steps.
 */
const driveToCompletion = async (
  coordinator: TestCoordinator,
  all: readonly FleetCluster[],
): Promise<void> => {
  const { context, clock } = coordinator
  const open = new Set(all)
  for (let second = 0; open.size > 0; second += 1) {
    if (second > MAX_SECONDS) throw new Error(`${String(open.size)} clusters did not come up`)
    clock.advance(1000)
    for (const cluster of open) {
      await context.withLock(() => reconcileCluster(context, cluster.name))
      for (const host of cluster.hosts) await processOrders(coordinator, host, cluster.nodes)
      if (context.state.runs.get(cluster.name)?.state.kind === 'done') open.delete(cluster)
    }
  }
}

/** The number of clusters that are brought up concurrently. */
const BATCH_SIZE = 20

/** Creates the given number of clusters by running the real planner against scripted hosts. */
export const makeFleet = async (
  coordinator: TestCoordinator,
  clusters: number,
  { servers, agents }: ClusterShape,
): Promise<readonly FleetCluster[]> => {
  const token = await coordinator.token('admin')
  const all = Array.from({ length: clusters }, (_, index) => ({
    name: `site-${String(index)}`,
    hosts: hostsOf(index, servers + agents),
    servers,
    nodes: {},
  }))
  for (let from = 0; from < clusters; from += BATCH_SIZE) {
    const batch = all.slice(from, from + BATCH_SIZE)
    for (const host of batch.flatMap(({ hosts }) => hosts)) await enrolHost(coordinator, host)
    await Promise.all(batch.map((cluster) => approve(coordinator, token, cluster)))
    await driveToCompletion(coordinator, batch)
  }
  return all
}
