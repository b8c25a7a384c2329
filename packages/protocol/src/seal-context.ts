import type { ClusterName, RequestId } from './ids.ts'
import type { Order } from './order.ts'
import type { SealContext } from './wire/signed-bytes.ts'

/**
 * The encryption context for a secret that is sent to a host with a step (an order). The coordinator and the
 * host both derive it from the order, so the ciphertext can't be reused for another order or secret.
 */
export const orderSecretSealContext = (
  order: Pick<Order, 'id' | 'cluster' | 'audience' | 'notAfter'>,
  secretName: string,
): SealContext => ({
  purpose: secretName,
  clusterId: order.cluster,
  nodeId: order.audience,
  orderId: order.id,
  notAfter: order.notAfter,
  sealSerial: 0,
})

/** The encryption context for the cluster tokens that a host returns in a step's result. */
export const clusterTokensSealContext = (order: Pick<Order, 'id' | 'cluster' | 'audience'>): SealContext =>
  orderSecretSealContext({ ...order, notAfter: 0 }, 'cluster-tokens')

/**
 * The encryption context for a secret returned to a user, such as a kubeconfig. It uses only the cluster and
 * request id, which the CLI knows.
 */
export const userSecretSealContext = (cluster: ClusterName, request: RequestId): SealContext => ({
  purpose: 'answer',
  clusterId: cluster,
  nodeId: '',
  orderId: request,
  notAfter: 0,
  sealSerial: 0,
})
