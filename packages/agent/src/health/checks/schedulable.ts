import { DRAINED_LABEL } from '@drover/protocol'
import { type CheckResult, failed, type K3sContext, PASSED } from '../check.ts'
import { type KubeNode, NodeListSchema } from '../kube-objects.ts'
import { readOwnNode } from './node.ts'

/** A larger cluster passes, so that the cost doesn't grow with its size. */
const MAX_NODES = 6

/** Long enough to cordon one Node before uncordoning another. */
const GRACE_MS = 30_000

/** The taints that Kubernetes sets by itself, and those that keep workloads off servers. */
const USUAL_TAINT = /^CriticalAddonsOnly$|(?:^|\.)kubernetes\.io\//

const blockingTaintsOf = ({ spec }: KubeNode): readonly string[] =>
  spec.taints.filter(({ effect }) => effect !== 'PreferNoSchedule').map(({ key }) => key)

/**
 * Checks that some Node takes new pods. It lists the Nodes only if this host's own was cordoned or tainted by
 * hand, and not by the spec or by a drain of Drover's.
 */
export const checkSchedulable = async (context: K3sContext): Promise<CheckResult> => {
  const own = await readOwnNode(context)
  if (own === null || DRAINED_LABEL in own.metadata.labels) return PASSED
  const configured = (context.settings['node-taint'] ?? []).map((taint) => taint.split(/[=:]/)[0])
  const taint = blockingTaintsOf(own).find((key) => !USUAL_TAINT.test(key) && !configured.includes(key))
  const isClosed = (node: KubeNode): boolean =>
    node.spec.unschedulable || blockingTaintsOf(node).some((key) => key === taint)
  if (!isClosed(own)) return PASSED
  const list = await context.api.get(`/api/v1/nodes?limit=${String(MAX_NODES + 1)}`, NodeListSchema)
  if (list === null || list.items.length > MAX_NODES || !list.items.every(isClosed)) return PASSED
  return taint === undefined
    ? failed('AllNodesCordoned', { subject: own.metadata.name, graceMs: GRACE_MS })
    : failed('AllNodesTainted', { subject: taint, graceMs: GRACE_MS })
}
