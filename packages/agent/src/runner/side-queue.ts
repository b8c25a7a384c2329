import { NO_CLUSTER, type Order } from '@drover/protocol'

/** The steps that make room in a full etcd mustn't wait behind one that needs the API. */
const isEtcdRescue = ({ kind, params }: Order): boolean =>
  kind.startsWith('etcd.') && (params as { readonly full?: unknown } | null)?.full === true

/** True if an order runs beside the steps that change the cluster, instead of waiting for them. */
export const belongsInSideQueue = (order: Order, isDraining: () => boolean): boolean => {
  // An update restarts the Drover agent, so it waits its turn although it belongs to no cluster.
  if (order.kind === 'agent.update') return false
  if (order.cluster === NO_CLUSTER || order.kind === 'backup.drill' || isEtcdRescue(order)) return true
  // Another Node's drain may be waiting for a pod that can run only on the cordoned Node.
  return order.kind === 'node.uncordon' && isDraining()
}
