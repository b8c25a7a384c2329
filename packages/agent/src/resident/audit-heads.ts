import * as z from 'zod'
import { type AuditHead, AuditHeadSchema, HEADS_KEPT } from '@drover/protocol'
import { readJsonFile } from './read-json-file.ts'
import { readOrSetAside } from './set-aside.ts'
import { writeDurable } from './write-durable.ts'

const DAY = 86_400_000

/** `day` is by the host's own clock, so that no number of heads at once pushes the older ones out. */
const KeptSchema = z.strictObject({
  heads: z.array(AuditHeadSchema.extend({ day: z.int() })).max(HEADS_KEPT.newest + HEADS_KEPT.days),
})
type Kept = z.infer<typeof KeptSchema>['heads']

/** What a host remembers of the coordinator's audit log, so that a cut end shows. */
export type AuditHeads = {
  readonly keep: (head: AuditHead) => Promise<void>
  readonly read: () => Promise<AuditHead[]>
}

const thinned = (heads: Kept): Kept => {
  const firsts = heads.filter(({ day }, at) => day !== heads[at - 1]?.day)
  const kept = new Set([...firsts.slice(-HEADS_KEPT.days), ...heads.slice(-HEADS_KEPT.newest)])
  return heads.filter((head) => kept.has(head))
}

/** The heads in a file. Both calls reject where the disk refuses. */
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
