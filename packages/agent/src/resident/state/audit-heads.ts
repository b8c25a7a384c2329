import * as z from 'zod'
import {
  AUDIT_CHECKPOINT_RETENTION,
  type AuditCheckpoint,
  AuditCheckpointSchema,
  DAY_MS,
} from '@drover/protocol'
import { writeFileDurably } from '@drover/protocol/node'
import { readJsonFile, readOrQuarantine } from './state-file.ts'

/**
 * The stored audit log hashes: the newest ones, plus the first of each day. Days follow the host's own clock,
 * so a burst of new hashes can't evict the older ones.
 */
const StoredHeadsSchema = z.strictObject({
  heads: z
    .array(AuditCheckpointSchema.extend({ day: z.int() }))
    .max(AUDIT_CHECKPOINT_RETENTION.newest + AUDIT_CHECKPOINT_RETENTION.days),
})
type StoredHeads = z.infer<typeof StoredHeadsSchema>['heads']

/**
 * Stores hashes of the newest entries of the coordinator's audit log on this host, so that truncation of the
 * log can be detected.
 */
export type AuditHashStore = {
  readonly keep: (head: AuditCheckpoint) => Promise<void>
  readonly read: () => Promise<AuditCheckpoint[]>
}

const applyRetention = (heads: StoredHeads): StoredHeads => {
  const firstOfEachDay = heads.filter(({ day }, at) => day !== heads[at - 1]?.day)
  const kept = new Set([
    ...firstOfEachDay.slice(-AUDIT_CHECKPOINT_RETENTION.days),
    ...heads.slice(-AUDIT_CHECKPOINT_RETENTION.newest),
  ])
  return heads.filter((head) => kept.has(head))
}

/** Opens the file that stores hashes of the coordinator's audit log. Both methods reject on disk errors. */
export const openAuditHashStore = (
  path: string,
  log: (line: string) => void,
  now = Date.now,
): AuditHashStore => {
  const read = (): StoredHeads =>
    readOrQuarantine(
      path,
      () => readJsonFile(path, StoredHeadsSchema, { maxBytes: 131_072, secret: false }).heads,
      {
        log,
        instead: 'audit log heads are recorded again from now on',
      },
    ) ?? []
  return {
    keep: async (head) => {
      const heads = read()
      if (heads.some(({ digest }) => digest === head.digest)) return
      const all = applyRetention([...heads, { ...head, day: Math.floor(now() / DAY_MS) }])
      writeFileDurably(path, `${JSON.stringify({ heads: all })}\n`, 0o600)
    },
    read: async () => read().map(({ seq, digest, at }) => ({ seq, digest, at })),
  }
}
