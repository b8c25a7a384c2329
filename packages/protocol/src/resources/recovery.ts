import * as z from 'zod'
import { Sha256Schema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'

const DifferenceSchema = z.strictObject({
  host: z.string(),
  what: z.string().describe('for example `cluster`, `k3s version` or `server-token rotations`'),
  backup: z.string().describe('the value in the backup'),
  now: z.string().describe('the value that the host reports'),
})

const command = z.string().describe('the complete command')

/** What is left to do after a recovery. */
const FOLLOW_UPS = {
  rehearsal: z.literal(true).optional().describe('this coordinator is a copy that runs beside the real one'),
  superseded: z
    .strictObject({ at: TimeSchema, addresses: z.array(z.string()).describe("empty if they aren't known") })
    .optional()
    .describe('set if another coordinator has taken over, and this one has stopped'),
  waitingClusters: z
    .array(z.strictObject({ cluster: z.string(), servers: z.array(z.string()), needed: z.int() }))
    .optional()
    .describe(
      "clusters that aren't changed until `needed` of these servers accept this coordinator or are lost",
    ),
  lostClusters: z
    .array(
      z.strictObject({
        cluster: z.string(),
        servers: z.array(z.string()),
        command: command.nullable().describe('the command that restores it; null: no host can take it'),
      }),
    )
    .optional()
    .describe("clusters that have no quorum without the servers that haven't connected since the restore"),
  missingHosts: z
    .array(z.strictObject({ host: z.string(), command: command.nullable() }))
    .optional()
    .describe(
      "hosts that haven't found the recovered coordinator, with the command to run there; null: it needs a join command",
    ),
  fetchingArtifacts: z.literal(true).optional().describe("a target is being asked for the cache's files"),
  missingArtifacts: z
    .array(z.strictObject({ name: z.string(), sha256: Sha256Schema, command }))
    .optional()
    .describe('files that the database lists and the cache lacks; empty unless held'),
}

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
    pausedRollouts: z
      .array(z.strictObject({ id: z.string(), title: z.string() }))
      .optional()
      .describe('rollouts that were open in the backup and are still paused'),
    removedHosts: z
      .array(z.strictObject({ hosts: z.array(z.string()), cluster: z.string(), said: MessageSchema }))
      .optional()
      .describe('members in the backup that have been removed since, until a plan has left them out'),
    records: z
      .array(z.strictObject({ what: z.string(), value: z.string(), command }))
      .optional()
      .describe('keys, targets and other settings as the backup has them; empty unless held'),
    differences: z.array(DifferenceSchema).describe('empty unless held'),
    unreported: z
      .array(z.string())
      .describe("hosts that haven't reported since the restore; empty unless held"),
    unknownClusters: z.array(z.string()).describe('clusters that hosts belong to and the database lacks'),
    needsPromotion: z
      .boolean()
      .describe('hosts refuse orders until `drover-coordinator promote` and a restart'),
    ...FOLLOW_UPS,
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

/** Body of POST …/recovery/lost-servers. */
export const LostServersSchema = z.strictObject({
  hosts: z.array(z.string().max(253)).min(1).max(64).describe('the names of permanently lost servers'),
})
