import * as z from 'zod'
import { jsonAs } from './json-as.ts'

const EventsSchema = z.object({
  items: z.array(
    z.object({
      type: z.string().default(''),
      reason: z.string().default(''),
      message: z.string().default(''),
      metadata: z.object({ resourceVersion: z.string().default('0') }),
    }),
  ),
})

/** k3s emits this event at the start of each attempt, before the outcome is known. */
const BEGUN = 'ApplyingManifest'
const PREFIX = /^\w+ manifest at "[^"]*" failed: /

/** Returns the message of a manifest's latest outcome event if it is a warning, and null otherwise. */
export const newestWarning = (text: string): string | null => {
  const events = jsonAs(EventsSchema, text)?.items ?? []
  const newest = events
    .filter(({ reason }) => reason !== BEGUN)
    .toSorted((a, b) => Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion))[0]
  return newest?.type === 'Warning' ? newest.message.replace(PREFIX, '') : null
}
