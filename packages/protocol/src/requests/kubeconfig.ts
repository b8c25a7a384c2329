import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { Base64Url32BytesSchema } from '../order.ts'
import { defineRequest } from './request.ts'

/** A request for a kubeconfig, encrypted to the requester's key. It uses the given server, or any server. */
export const kubeconfigRequest = defineRequest({
  kind: 'kubeconfig',
  needsApproval: false,
  params: () =>
    z.strictObject({
      sealTo: Base64Url32BytesSchema,
      server: HostIdSchema.optional(),
    }),
})
