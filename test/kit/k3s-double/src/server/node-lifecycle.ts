import { isJsonObject, type KubeObject, objectAt, objectListAt, stringOr } from '../api/kube-object.ts'
import { isNodeReady, nodeNameOf } from '../kubelet/node-object.ts'
import { pause } from '../context.ts'
import { apiTarget, type ServerState } from './state.ts'

const UNREACHABLE = 'node.kubernetes.io/unreachable'
const TRANSIENT_TAINTS: ReadonlySet<unknown> = new Set([
  'node.kubernetes.io/not-ready',
  'node.cloudprovider.kubernetes.io/uninitialized',
  UNREACHABLE,
])

const taintsOf = (node: KubeObject): readonly Readonly<Record<string, unknown>>[] =>
  objectListAt(node, 'spec', 'taints')

function freeCidr(nodes: readonly KubeObject[]): string {
  const used = new Set(nodes.map((node) => stringOr(objectAt(node, 'spec')['podCIDR'])))
  for (let number = 0; number < 256; number += 1)
    if (!used.has(`10.42.${number}.0/24`)) return `10.42.${number}.0/24`
  return '10.42.255.0/24'
}

/**
 * Returns the Node with a pod CIDR, and without transient taints once it is Ready. Returns undefined if
 * nothing changes.
 */
function initializedNode(node: KubeObject, all: readonly KubeObject[]): KubeObject | undefined {
  const spec = objectAt(node, 'spec')
  const lifted = isNodeReady(node)
    ? taintsOf(node).filter((taint) => !TRANSIENT_TAINTS.has(taint['key']))
    : taintsOf(node)
  if (spec['podCIDR'] !== undefined && lifted.length === taintsOf(node).length) return undefined
  const cidr = spec['podCIDR'] ?? freeCidr(all)
  const { taints: _, ...rest } = spec
  return {
    ...node,
    spec: { ...rest, podCIDR: cidr, podCIDRs: [cidr], ...(lifted.length === 0 ? {} : { taints: lifted }) },
  }
}

/** Assigns pod CIDRs to new Nodes and removes the transient taints from Ready ones. */
async function initializeNodes(state: ServerState, nodes: readonly KubeObject[]): Promise<void> {
  for (const node of nodes.filter((one) => initializedNode(one, nodes) !== undefined)) {
    const all = await state.objects.list(apiTarget('nodes', ''))
    await state.objects.change(apiTarget('nodes', nodeNameOf(node)), (now) =>
      now === undefined ? undefined : initializedNode(now, all),
    )
  }
}

function markUnreachable(node: KubeObject): KubeObject {
  const at = `${new Date().toISOString().slice(0, 19)}Z`
  const unknownStatus = {
    status: 'Unknown',
    reason: 'NodeStatusUnknown',
    message: 'Kubelet stopped posting node status.',
    lastTransitionTime: at,
  }
  const conditions = objectListAt(node, 'status', 'conditions').map((one) =>
    one['type'] === 'EtcdIsVoter' ? one : { ...one, ...unknownStatus },
  )
  const taints = [
    ...taintsOf(node).filter((taint) => taint['key'] !== UNREACHABLE),
    { effect: 'NoSchedule', key: UNREACHABLE, timeAdded: at },
    { effect: 'NoExecute', key: UNREACHABLE, timeAdded: at },
  ]
  return {
    ...node,
    spec: { ...objectAt(node, 'spec'), taints },
    status: { ...objectAt(node, 'status'), conditions },
  }
}

const readyKnown = (node: KubeObject): boolean =>
  objectListAt(node, 'status', 'conditions').some(
    (one) => isJsonObject(one) && one['type'] === 'Ready' && one['status'] !== 'Unknown',
  )

/** Each Node's last observed lease renewal, and when this process saw it. */
type LeaseObservations = Map<string, { readonly renew: string; readonly at: number }>

async function watchLeases(
  state: ServerState,
  nodes: readonly KubeObject[],
  seen: LeaseObservations,
): Promise<void> {
  const { graceMs } = state.context.settings
  const leases = await state.objects.list(apiTarget('leases', '', 'kube-node-lease'))
  for (const node of nodes) {
    const name = nodeNameOf(node)
    const renew = stringOr(
      objectAt(
        leases.find((lease) => lease.metadata.name === name),
        'spec',
      )['renewTime'],
    )
    const before = seen.get(name)
    if (before === undefined || before.renew !== renew) seen.set(name, { renew, at: performance.now() })
    else if (performance.now() - before.at > graceMs && readyKnown(node)) {
      await state.objects.change(apiTarget('nodes', name), (now) =>
        now === undefined ? undefined : markUnreachable(now),
      )
    }
  }
}

/**
 * Initializes Nodes, and marks a Node Unknown if its lease isn't renewed for `graceMs`. The grace period
 * restarts when this process starts or regains leadership.
 */
export async function watchNodes(state: ServerState): Promise<void> {
  const seen: LeaseObservations = new Map()
  const { graceMs, settleMs } = state.context.settings
  while (!state.context.stopping.aborted) {
    try {
      if (await state.leads()) {
        const nodes = await state.objects.list(apiTarget('nodes', ''))
        await watchLeases(state, nodes, seen)
        await initializeNodes(state, nodes)
      } else seen.clear()
    } catch (error) {
      state.context.log('error', 'Error syncing nodes', { error: String(error), logger: 'k3s' })
    }
    await pause(state.context, Math.min(settleMs, graceMs / 5))
  }
}
