import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'

const HostNamesSchema = z.array(NameSchema).max(1000).readonly()

export const BackupHostsBodySchema = z.strictObject({
  only: HostNamesSchema.optional().describe('the hosts to choose from, for all backups; empty: the default'),
  exclude: HostNamesSchema.optional().describe('the hosts that store no copies'),
  budgetBytes: z
    .int()
    .min(1_000_000)
    .nullable()
    .optional()
    .describe('for each host; null: 10 % of its disk, and at most 5 GB'),
})
export type BackupHostsBody = z.infer<typeof BackupHostsBodySchema>

const NamesSchema = z.array(z.string()).readonly()

export const BackupHostsSchema = z.strictObject({
  only: NamesSchema,
  exclude: NamesSchema,
  budgetBytes: z.int().nullable(),
  hosts: z
    .array(
      z.strictObject({
        name: z.string(),
        storesCoordinator: z.boolean().describe("chosen for the coordinator's backups"),
        clusters: NamesSchema.describe('the clusters whose backups it is chosen for'),
        copies: z.int().describe('those that count as intact'),
        usedBytes: z.int(),
        hasRelease: z.boolean(),
        checkedAt: TimeSchema.nullable(),
        error: z.string().nullable(),
      }),
    )
    .readonly(),
  missing: z
    .array(
      z.strictObject({
        cluster: z.string().nullable().describe('null: the coordinator'),
        reason: z.string(),
      }),
    )
    .readonly()
    .describe('the newest backups that no host has a copy of'),
})
export type BackupHosts = z.infer<typeof BackupHostsSchema>
