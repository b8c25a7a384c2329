import * as z from 'zod'

const count = (meaning: string) => z.int().min(0).max(1000).optional().describe(meaning)

/** Which backups of a series are kept. A backup stays if any rule selects it. */
export const RetentionPolicySchema = z.strictObject({
  last: count('keep this many of the newest backups'),
  hourly: count('keep the newest backup of each of this many hours that have one'),
  daily: count('the same for days'),
  weekly: count('the same for weeks'),
  monthly: count('the same for months'),
})
export type RetentionPolicy = z.infer<typeof RetentionPolicySchema>
