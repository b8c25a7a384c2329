import * as z from 'zod'

/** A result names at most this many pods, and at most this many volumes. */
export const MAX_FREED_NAMES = 50

const name = () => z.string().max(400)

/** What was on a Node when its host was declared off. */
export const freedSchema = () =>
  z.strictObject({
    pods: z
      .array(
        z.strictObject({
          name: name().describe('namespace/name'),
          state: z
            .enum(['freed', 'local-volume', 'tolerates', 'remains'])
            .describe(
              'local-volume: deleted, but its data is on the host; tolerates: it tolerates the taint, and stays; remains: not deleted yet',
            ),
        }),
      )
      .max(MAX_FREED_NAMES)
      .describe('pods of StatefulSets, and pods with a PersistentVolumeClaim'),
    volumes: z
      .array(z.strictObject({ name: name(), isDetached: z.boolean() }))
      .max(MAX_FREED_NAMES)
      .describe('PersistentVolumes that were attached to the Node'),
    omitted: z.int().min(0).describe('how many more pods and volumes there were'),
  })
export type Freed = z.infer<ReturnType<typeof freedSchema>>
