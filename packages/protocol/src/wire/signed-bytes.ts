import * as z from 'zod'
import { base64UrlUpTo, base64UrlOfLength } from './encoded-schemas.ts'

/** A step for a host (an order) as it is sent: its exact JSON bytes and the coordinator's signature over them. */
const signedOrderSchema = z.strictObject({
  order: base64UrlUpTo(46_500),
  signature: base64UrlOfLength(64),
})
export type SignedOrderText = z.infer<typeof signedOrderSchema>

/**
 * The context that an encrypted secret is bound to. It must match the step (order) that the secret is sent
 * with. `notAfter` is in ms since 1970.
 */
export const sealContextSchema = z.strictObject({
  purpose: z.string().min(1).max(128),
  clusterId: z.string().max(128),
  nodeId: z.string().max(128),
  orderId: z.string().max(128),
  notAfter: z.int().min(0),
  sealSerial: z.int().min(0),
})
export type SealContext = z.infer<typeof sealContextSchema>

export const MAX_SEALED_SECRET_BYTES = 16_384
