import * as z from 'zod'

export const HeldWorkListSchema = z.lazy(() => {
  // The names become part of a command.
  const name = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,252}$/)
  return z.strictObject({
    named: z.array(z.strictObject({ kind: z.enum(['Job', 'Pod', 'CronJob']), namespace: name, name })),
    more: z.int().min(0).describe("how many didn't fit into the list"),
  })
})

/** One-time work of a snapshot that its restore doesn't start. */
export type HeldWork = z.infer<typeof HeldWorkListSchema>['named'][number]
