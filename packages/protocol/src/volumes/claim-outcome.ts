import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

/** What a recovery does with one claim, and later what has come of that. */
export const claimOutcomeSchema = () =>
  z.strictObject({
    claim: z.string().describe('NAMESPACE/CLAIM'),
    outcome: z
      .enum(['restored', 'kept', 'empty', 'unknown'])
      .describe('empty: it has no backup, and starts empty if the approval allows that'),
    host: z.string().optional().describe('the host that has its data afterwards'),
    backup: z
      .strictObject({
        id: z.string().describe("the short ID of restic's snapshot"),
        at: TimeSchema.describe('later writes are lost'),
        isLastFull: z.literal(true).optional().describe("it has shrunk since, so newer backups aren't used"),
        consistent: z
          .strictObject({ id: z.string(), at: TimeSchema })
          .optional()
          .describe('if it is inconsistent: the newest consistent backup'),
      })
      .optional(),
    skipsBackup: z.literal(true).optional().describe('the approval has chosen that it starts empty'),
    reason: z.string().optional().describe("why the outcome is unknown, or why it hasn't happened"),
    result: z
      .enum(['done', 'left'])
      .optional()
      .describe('absent: it is still to be done; left: the recovery has gone on without it'),
    command: z.string().optional().describe('if it was left: the command that gives the claim a volume'),
  })
export type ClaimOutcome = z.infer<ReturnType<typeof claimOutcomeSchema>>
