import * as z from 'zod'
import { OsUpdateScopeSchema } from '../facts/os-updates.ts'
import { HostIdSchema, TimeSchema } from '../ids.ts'
import { defineRequest } from './request.ts'

/** A request to install OS updates on some of a cluster's hosts. */
export const osUpdateRequest = defineRequest({
  kind: 'os-update',
  needsApproval: true,
  params: () =>
    z.strictObject({
      install: OsUpdateScopeSchema,
      hosts: z.array(HostIdSchema).describe('in the order of their updates, within each role'),
      closesAt: TimeSchema.optional().describe('no host starts after this; absent: no limit'),
    }),
})
