import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { Base64Url32BytesSchema } from '../order.ts'
import { defineRequest } from './request.ts'

/**
 * A request for a kubeconfig, encrypted to the requester's key. If `server` is given, the kubeconfig points
 * to that server instead of the cluster's API endpoint.
 */
export const kubeconfigRequest = defineRequest({
  kind: 'kubeconfig',
  needsApproval: false,
  params: () =>
    z.strictObject({
      sealTo: Base64Url32BytesSchema,
      server: HostIdSchema.optional(),
    }),
})
