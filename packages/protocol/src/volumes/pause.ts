import * as z from 'zod'

/** How the pause of a backup went. With an obstacle, the backup is a live copy. */
export const pauseResultSchema = () =>
  z.union([
    z.strictObject({
      ms: z.int().min(0),
      liveFolders: z
        .array(z.string().max(400))
        .max(5)
        .exactOptional()
        .describe('before 0.40.0: the largest of the folders that were read after the pause'),
    }),
    z.strictObject({
      obstacle: z.enum(['too-long', 'no-room', 'other-writer', 'failed', 'old-agent']),
      neededMs: z.int().min(0).exactOptional().describe('the limit that a trial has shown to be enough'),
      error: z.string().max(300).exactOptional(),
    }),
  ])
export type PauseResult = z.infer<ReturnType<typeof pauseResultSchema>>
