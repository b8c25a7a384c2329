import { rmSync } from 'node:fs'
import * as z from 'zod'
import { TO_AGENT_SCHEMAS } from '@drover/protocol'
import { writeFileDurably } from '@drover/protocol/node'
import { readJsonFile, readOrQuarantine } from './state-file.ts'

const storedSchema = () => {
  const watch = TO_AGENT_SCHEMAS['coordinator.watch']
  return z.object({
    /** The coordinator's last request. */
    watch: watch.optional(),
    /** The alert that this host has raised. Its `watch` lists only the channels that have received the alert. */
    alert: z.object({ cause: z.string(), watch }).optional(),
  })
}
export type StoredWatch = z.infer<ReturnType<typeof storedSchema>>

export const readWatchFile = (path: string, log: (line: string) => void): StoredWatch =>
  readOrQuarantine(path, () => readJsonFile(path, storedSchema(), { maxBytes: 262_144, secret: true }), {
    log,
    instead: 'the coordinator will send it again',
  }) ?? {}

export const writeWatchFile = (path: string, stored: StoredWatch): void =>
  stored.watch === undefined && stored.alert === undefined
    ? rmSync(path, { force: true })
    : writeFileDurably(path, `${JSON.stringify(stored)}\n`, 0o600)
