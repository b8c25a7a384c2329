import * as z from 'zod'
import { BackupStatusSchema } from '../backups/status.ts'
import { ClusterNameSchema } from '../ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import type { Routes } from './route.ts'

const BackupStatusQuerySchema = ListQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only the backups of clusters with this name'),
  only: z.enum(['coordinator']).optional().describe("only the coordinator's own backups"),
})

export const BACKUP_STATUS_ROUTES = {
  'backup-status.list': {
    method: 'GET',
    path: '/api/v1/backup-status',
    right: 'read',
    about: 'snapshot',
    summary: 'List where each backup is, and what the loss of a host or of the site would cost',
    allowsWebSession: true,
    query: BackupStatusQuerySchema,
    response: z.array(BackupStatusSchema),
    returns: 'One entry for each cluster, and one for the coordinator',
  },
} as const satisfies Routes
