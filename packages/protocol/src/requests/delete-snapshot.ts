import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { SnapshotNameSchema } from '../snapshot.ts'
import { defineRequest } from './request.ts'

/** A request to delete a snapshot. If no host is given, it is deleted from every server that has it. */
export const deleteSnapshotRequest = defineRequest({
  kind: 'delete-snapshot',
  needsApproval: true,
  params: () =>
    z.strictObject({
      snapshot: SnapshotNameSchema,
      host: HostIdSchema.exactOptional(),
    }),
})
