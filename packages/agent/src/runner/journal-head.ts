import { createHash } from 'node:crypto'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { parseJsonAs } from '../core/json.ts'

/**
 * The value from which a lost counter restarts, higher than any earlier one. A decreasing counter would look
 * like a host that was rolled back.
 */
export const restartedCounterValue = (): number => Math.floor(Date.now() / 1000)

const HEAD_FILE = absolutePath('/var/lib/drover/journal-head.json')
const HeadSchema = z.strictObject({ count: z.int().min(0), hash: z.string().nullable() })

/**
 * The number of step orders that this host has ever accepted, and a SHA-256 hash chain over them. An older
 * value reveals a host that was rolled back.
 */
export type JournalHead = z.infer<typeof HeadSchema>

/**
 * Reads the count and hash chain of accepted orders; the count is 0 before the first. If the file is corrupt,
 * the count restarts above any earlier value.
 */
export const readJournalHead = async (host: HostReader): Promise<JournalHead> => {
  const bytes = await host.files.read(HEAD_FILE)
  if (bytes === null) return { count: 0, hash: null }
  return (
    parseJsonAs(HeadSchema, new TextDecoder().decode(bytes)) ?? { count: restartedCounterValue(), hash: null }
  )
}

/** Durably adds one order, given as its wire text, to the count and the hash chain. */
export const advanceJournalHead = async (host: HostWriter, order: string): Promise<void> => {
  const { count, hash } = await readJournalHead(host)
  const next = createHash('sha256')
    .update(`${hash ?? ''}\n${order}`)
    .digest('hex')
  await host.files.write(HEAD_FILE, `${JSON.stringify({ count: count + 1, hash: next })}\n`, 0o600)
}
