import * as z from 'zod'
import {
  Base64Url32BytesSchema,
  type ClusterName,
  ClusterNameSchema,
  HostIdSchema,
  OrderIdSchema,
  type RequestId,
  RequestIdSchema,
  RunIdSchema,
  Sha256Schema,
  TimeSchema,
} from '../base/ids.ts'
import { JsonSchema } from '../base/json.ts'
import { AppliedRevisionSchema } from '../k3s/applied-revision.ts'
import { isStepKind, type StepKind, type StepParams, STEPS } from './index.ts'
import type { SealContext } from '../wire/signed-bytes.ts'

/** Takes the place of the cluster in an order that concerns none. No cluster can have this name. */
export const NO_CLUSTER = 'local'

/**
 * An order is one signed step for one host. Its exact bytes are signed and journaled, and are never
 * re-serialised.
 */
export const OrderSchema = z.strictObject({
  id: OrderIdSchema.refine((id) => id.startsWith('ord-'), 'is of a firing, which no order may be'),
  run: RunIdSchema.nullable(),
  request: RequestIdSchema.nullable(),
  cluster: z.union([ClusterNameSchema, z.literal(NO_CLUSTER).brand<'ClusterName'>()]),
  audience: HostIdSchema,
  kind: z.string().max(64),
  params: JsonSchema,
  incarnation: z.int().min(1),
  epoch: z.int().min(1),
  fence: z.strictObject({ resource: z.string().max(128), value: z.int().min(1) }),
  attempt: z.int().min(1),
  createdAt: TimeSchema,
  notAfter: TimeSchema,
  ttlMs: z.int().min(1).max(7_200_000),
  forecast: Sha256Schema.nullable(),
  revision: AppliedRevisionSchema.optional().describe('set in a run that applies the spec'),
  requestedBy: z.string().max(128),
  sealed: z
    .record(z.string().max(64), z.string().max(24_000))
    .describe('secret name to base64url of the sealed blob'),
  answerTo: Base64Url32BytesSchema.nullable().describe('X25519 key that a secret result is sealed to'),
})
export type Order = z.infer<typeof OrderSchema>

/** A step sent to a host (an order), after its kind and params have been validated. */
export type TypedOrder<K extends StepKind = StepKind> = {
  [S in K]: Omit<Order, 'kind' | 'params'> & { kind: S; params: StepParams<S> }
}[K]

/**
 * Validates an order's kind and params against the step catalogue. Returns null if the kind is unknown or the
 * params are invalid.
 */
export const toTypedOrder = (order: Order): TypedOrder | null => {
  if (!isStepKind(order.kind)) return null
  const params = STEPS[order.kind].params.safeParse(order.params)
  return params.success ? ({ ...order, params: params.data } as TypedOrder) : null
}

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
