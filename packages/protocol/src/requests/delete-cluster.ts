import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { defineRequest } from './request.ts'

/**
 * A request to delete a cluster. `without` lists permanently lost hosts, which are left untouched. With
 * `release`, Drover only stops managing the cluster and k3s keeps running.
 */
export const deleteClusterRequest = defineRequest({
  kind: 'delete-cluster',
  needsApproval: true,
  params: () =>
    z.strictObject({
      without: z.array(HostIdSchema).default([]),
      release: z.literal(true).optional(),
    }),
})
