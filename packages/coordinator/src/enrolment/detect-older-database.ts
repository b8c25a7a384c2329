import type { HelloBody } from '@drover/protocol/wire'
import { commitHostReport } from '../context/commit.ts'
import type { CommitDeps, Context } from '../context/context.ts'
import { beginRestoreHold, saveRestoreRecord } from '../operations/database-restore-hold.ts'
import type { HostRow } from '../store/hosts.ts'
import { type Fence, readFence } from '../store/settings.ts'

type Deps = CommitDeps & Pick<Context, 'epoch' | 'startedAt' | 'log'>

/** A counter that is further ahead than this was reset or forged, so it isn't evidence of an older database. */
const MAX_LEAD = 1_000_000

const isAhead = (value: number, ours: number): boolean => value > ours && value - ours <= MAX_LEAD

type Evidence = { readonly host: HostRow; readonly hello: HelloBody; readonly hasUnknownOrders: boolean }

const holdOnEvidence = async (context: Deps, { host, hello, hasUnknownOrders }: Evidence): Promise<void> => {
  // When the disk is full, the last connection time exists only in memory.
  const lastSeen = (context.state.hosts.get(host.id) ?? host).lastSeen ?? 0
  // A host that has already connected since this start got the current epoch from us.
  if (lastSeen >= context.startedAt) return
  const epochSeen = isAhead(hello.maxEpochSeen, context.epoch - 1) ? hello.maxEpochSeen : 0
  if (epochSeen === 0 && !hasUnknownOrders) return
  const { restore } = context.state.recovery
  // A host that has been offline since before the last restore is explained by that restore.
  if (restore === null || lastSeen >= restore.since)
    await beginRestoreHold(context, { detectedBy: host.name, epochSeen })
  else if (epochSeen > restore.epochSeen) await saveRestoreRecord(context, { ...restore, epochSeen })
}

/**
 * Starts a new host's fence at the number of orders it has already accepted, so that they aren't mistaken for
 * orders missing from the database.
 */
export const firstFence = ({ id, journalCount }: HostRow): readonly Fence[] =>
  isAhead(journalCount, 0) ? [{ resource: `host/${id}`, value: journalCount }] : []

/**
 * Pauses automatic actions if a host's handshake shows that the data directory was restored from an older
 * backup: the host has already seen this start's epoch, or has accepted more orders than the database has
 * signed. `host` is the stored row from before the handshake. Call this under the lock, before the host is
 * sent any order.
 */
export const detectOlderDatabase = async (context: Deps, host: HostRow, hello: HelloBody): Promise<void> => {
  if (host.state !== 'active') return
  // A host's fence counts the orders signed for it, and its journal counts those that it accepted.
  const resource = `host/${host.id}`
  const [signed, accepted] = [await readFence(context.db, resource), hello.journalHead.count]
  const hasLead = isAhead(accepted, signed)
  // Ignore a lead that the host already had at its last handshake. It predates this database, e.g. from an
  // earlier enrolment.
  await holdOnEvidence(context, { host, hello, hasUnknownOrders: hasLead && host.journalCount <= signed })
  // Bring the counters level again, so that a later restore is detected too.
  if (hasLead) await commitHostReport(context, { fences: [{ resource, value: accepted }] })
}
