import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { defineRequest } from './request.ts'

/** A request to take a snapshot now. `failed` lists the servers that could not take it. */
export const snapshotRequest = defineRequest({
  kind: 'snapshot',
  needsApproval: false,
  params: () =>
    z.strictObject({
      failed: z.array(HostIdSchema).default([]),
    }),
})
