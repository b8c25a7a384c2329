import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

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

/**
 * k3s emits this event when it starts to apply a manifest. It is ignored, because it says nothing about the
 * outcome.
 */
const APPLY_STARTED_REASON = 'ApplyingManifest'
const MANIFEST_FAILURE_PREFIX = /^\w+ manifest at "[^"]*" failed: /

/** Returns the message of a manifest's latest outcome event if it is a warning, and null otherwise. */
export const latestManifestWarning = (text: string): string | null => {
  const events = parseJsonAs(EventsSchema, text)?.items ?? []
  const newest = events
    .filter(({ reason }) => reason !== APPLY_STARTED_REASON)
    .toSorted((a, b) => Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion))[0]
  return newest?.type === 'Warning' ? newest.message.replace(MANIFEST_FAILURE_PREFIX, '') : null
}

/** Extracts helm's error from the log of a k3s Helm job. Returns null if the last helm command didn't fail. */
export const parseHelmError = (log: string): string | null => {
  // Only read the output of the last helm command, because the job continues after some failures. The job
  // echoes each command after a `+`.
  const lines = log.split('\n')
  const since = lines.slice(lines.findLastIndex((line) => /^\++ helm/.test(line)) + 1)
  const first = since.findIndex((line) => line.startsWith('Error: '))
  const errorLines = since.slice(first).filter((line) => !line.startsWith('+'))
  return first === -1 ? null : errorLines.join(' ').slice('Error: '.length).trim()
}
