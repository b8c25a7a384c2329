import * as z from 'zod'
import { HostIdSchema, Sha256Schema } from '../ids.ts'
import { SnapshotNameSchema, SnapshotSchema } from '../snapshot.ts'
import { defineRequest } from './request.ts'

/**
 * A request to replace the cluster's data with a snapshot. `fetch` holds the snapshot's metadata if it must
 * be downloaded from a backup, and `without` lists permanently lost hosts.
 */
export const restoreRequest = defineRequest({
  kind: 'restore',
  needsApproval: true,
  params: () =>
    z.strictObject({
      snapshot: SnapshotNameSchema,
      sha256: Sha256Schema,
      fetch: SnapshotSchema.optional(),
      without: z.array(HostIdSchema).optional(),
      onto: HostIdSchema.optional().describe(
        'a free host or a k3s agent of the cluster, which becomes its only server',
      ),
    }),
})
