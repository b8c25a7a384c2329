import * as z from 'zod'
import { type AuditHead, AuditHeadSchema, HEADS_KEPT } from '@drover/protocol'
import { readJsonFile } from './read-json-file.ts'
import { readOrSetAside } from './set-aside.ts'
import { writeDurable } from './write-durable.ts'

const DAY = 86_400_000

/** `day` comes from the host's own clock, so that a burst of new heads can't evict the older ones. */
const KeptSchema = z.strictObject({
  heads: z.array(AuditHeadSchema.extend({ day: z.int() })).max(HEADS_KEPT.newest + HEADS_KEPT.days),
})
type Kept = z.infer<typeof KeptSchema>['heads']

/** Stores heads of the coordinator's audit log on the host, so that truncation of the log can be detected. */
export type AuditHeads = {
  readonly keep: (head: AuditHead) => Promise<void>
  readonly read: () => Promise<AuditHead[]>
}

const thinned = (heads: Kept): Kept => {
  const firsts = heads.filter(({ day }, at) => day !== heads[at - 1]?.day)
  const kept = new Set([...firsts.slice(-HEADS_KEPT.days), ...heads.slice(-HEADS_KEPT.newest)])
  return heads.filter((head) => kept.has(head))
}

/** Opens the file-backed store of audit log heads. Both methods reject on disk errors. */
export const auditHeadsAt = (path: string, log: (line: string) => void, now = Date.now): AuditHeads => {
  const read = (): Kept =>
    readOrSetAside(path, () => readJsonFile(path, KeptSchema, { maxBytes: 131_072, secret: false }).heads, {
      log,
      instead: 'heads of the audit log are kept from now on',
    }) ?? []
  return {
    keep: async (head) => {
      const heads = read()
      if (heads.some(({ digest }) => digest === head.digest)) return
      const all = thinned([...heads, { ...head, day: Math.floor(now() / DAY) }])
      writeDurable(path, `${JSON.stringify({ heads: all })}\n`, 0o600)
    },
    read: async () => read().map(({ seq, digest, at }) => ({ seq, digest, at })),
  }
}
