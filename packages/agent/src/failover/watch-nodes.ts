import type { FailoverTiming } from '@drover/protocol/failover'
import type { Dial } from '@drover/protocol/node'
import * as z from 'zod'
import {
  decideFailover,
  type DueAction,
  isFailingOver,
  isUnwatched,
  needsHangProbe,
  needsProbe,
  type NodeWatch,
  observeDone,
  observeHang,
  observeLease,
  observeProbe,
} from '../core/failover/node-watch.ts'
import { SilentNodeSchema } from '../core/failover/silent-node.ts'
import { NODE_LEASES_PATH, NodeLeaseSpecSchema } from '../core/kubernetes/node-lease.ts'
import type { HostWriter } from '../host/host.ts'
import { listObjects, readObject } from '../host/read/kube-objects.ts'
import { createConntrackCleanup } from './conntrack-cleanup.ts'
import { probeHang, type ProbeProgram } from './probe-hang.ts'
import { SILENT_NODE_ACTIONS } from './silent-node-actions.ts'

/** Every firewall between Nodes opens this port. Without a kubelet, the host's kernel refuses connections. */
const KUBELET_PORT = 10_250
const MAX_PROBES_PER_ROUND = 32

const LeaseSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: NodeLeaseSpecSchema.prefault({}),
})

export type NodeWatchTools = {
  readonly host: HostWriter
  readonly dial: Dial
  readonly probeProgram: ProbeProgram
  readonly monotonic: () => number
  readonly log: (line: string) => void
}

const probeNode = async (tools: NodeWatchTools, name: string, watch: NodeWatch): Promise<NodeWatch> => {
  const node = await readObject(tools.host, `/api/v1/nodes/${name}`, SilentNodeSchema)
  const address = node?.status.addresses.find(({ type }) => type === 'InternalIP')?.address
  if (node === null || address === undefined) return watch
  const kubelet = { ip: address, port: KUBELET_PORT }
  const startedAt = tools.monotonic()
  const { outcome } = await tools.dial(kubelet)
  const isAnswered = outcome === 'open' || outcome === 'refused'
  const probed = observeProbe(watch, { address, isAnswered, startedAt, endedAt: tools.monotonic() })
  if (!needsHangProbe(probed, startedAt)) return probed
  const isHung = isAnswered && (await probeHang(tools, name, kubelet))
  const isNotReady = node.status.conditions.some(({ type, status }) => type === 'Ready' && status !== 'True')
  return observeHang(probed, { isHung, isNotReady, at: startedAt })
}

/**
 * Runs the due actions, and records each completed action in `watches`. If an action fails, its error is
 * thrown only after the other actions have run.
 */
const actOnSilentNodes = async (
  { host, log }: NodeWatchTools,
  watches: Map<string, NodeWatch>,
  due: readonly DueAction[],
): Promise<void> => {
  const failures: unknown[] = []
  for (const { node, action } of due) {
    const line = await SILENT_NODE_ACTIONS[action](host, node).catch((error: unknown) => {
      failures.push(error)
      return null
    })
    const watch = watches.get(node)
    if (line === null || watch === undefined) continue
    watches.set(node, observeDone(watch, action))
    log(`workload failover: ${line}`)
  }
  if (failures.length > 0) throw failures[0]
}

type NodeWatcher = (timing: FailoverTiming) => Promise<{ nodeCount: number; unwatched: string[] }>

/**
 * Creates a function that runs one round of watching the Nodes. The Leases are read through etcd's quorum, so
 * a server that is cut off itself does nothing.
 */
export const createNodeWatcher = (tools: NodeWatchTools): NodeWatcher => {
  const { host, monotonic } = tools
  let watches = new Map<string, NodeWatch>()
  const startConntrackCleanup = createConntrackCleanup(host.tools, tools.log)
  return async (timing) => {
    const leases = await listObjects(host, `${NODE_LEASES_PATH}?limit=1000`, LeaseSchema)
    const now = monotonic()
    watches = new Map(
      leases.map(({ metadata: { name }, spec }) => {
        const lease = { renewTime: spec.renewTime, durationSeconds: spec.leaseDurationSeconds }
        return [name, observeLease(watches.get(name), lease, now)]
      }),
    )
    const due = [...watches]
      .filter(([, watch]) => needsProbe(watch, now) || needsHangProbe(watch, now))
      .toSorted(([, a], [, b]) => Number(a.isJustRenewed) - Number(b.isJustRenewed))
      .slice(0, MAX_PROBES_PER_ROUND)
    const probed = await Promise.all(
      due.map(async ([name, watch]) => [name, await probeNode(tools, name, watch)] as const),
    )
    for (const [name, watch] of probed) watches.set(name, watch)
    if ([...watches.values()].some((watch) => isFailingOver(watch, now))) startConntrackCleanup()
    await actOnSilentNodes(tools, watches, decideFailover(watches, timing, now))
    const unwatched = [...watches].filter(([, watch]) => isUnwatched(watch, now)).map(([name]) => name)
    return { nodeCount: watches.size, unwatched }
  }
}
