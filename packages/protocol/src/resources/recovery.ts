import * as z from 'zod'
import { Sha256Schema, TimeSchema } from '../ids.ts'

const DifferenceSchema = z.strictObject({
  host: z.string(),
  what: z.string().describe('for example `cluster`, `k3s version` or `server-token rotations`'),
  backup: z.string().describe('the value in the backup'),
  now: z.string().describe('the value that the host reports'),
})

/**
 * Reports whether the coordinator has suspended automatic actions after a database restore, and what an admin
 * should check.
 */
export const CoordinatorRecoverySchema = z
  .strictObject({
    held: z.boolean().describe('repair, catch-up, certificate renewal and pruning are off'),
    since: TimeSchema.nullable().describe('when the last restore was noticed; null: there was none'),
    detectedBy: z
      .string()
      .nullable()
      .describe(
        'the host that revealed that the database is out of date; null: it was restored from a backup file',
      ),
    confirmed: z.strictObject({ by: z.string(), at: TimeSchema }).nullable(),
    pausedRuns: z
      .array(z.strictObject({ id: z.string(), cluster: z.string() }))
      .describe('runs that were open in the backup and are still paused'),
    differences: z.array(DifferenceSchema).describe('empty unless held'),
    unreported: z
      .array(z.string())
      .describe("hosts that haven't reported since the restore; empty unless held"),
    unknownClusters: z.array(z.string()).describe('clusters that hosts belong to and the database lacks'),
    needsPromotion: z
      .boolean()
      .describe('hosts refuse orders until `drover-coordinator promote` and a restart'),
    digest: Sha256Schema.describe(
      'a digest of the differences and the unreported hosts, which a confirmation must include',
    ),
  })
  .meta({ id: 'Recovery' })
export type CoordinatorRecovery = z.infer<typeof CoordinatorRecoverySchema>

/** Body of POST …/recovery/confirmation. */
export const RecoveryConfirmationSchema = z.strictObject({
  digest: Sha256Schema.describe('the digest of the report that you have read'),
})
