import type { HelloBody } from '@drover/protocol/wire'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import { beginHold, saveRestore } from '../loop/restore-hold.ts'
import type { HostRow } from '../store/hosts.ts'
import { type Fence, readFence } from '../store/settings.ts'

/** A counter that is further ahead than this was reset or forged, and proves nothing. */
const MAX_LEAD = 1_000_000

const isAhead = (value: number, ours: number): boolean => value > ours && value - ours <= MAX_LEAD

type Evidence = { readonly host: HostRow; readonly hello: HelloBody; readonly hasUnknownOrders: boolean }

const holdOnEvidence = async (
  context: Context,
  { host, hello, hasUnknownOrders }: Evidence,
): Promise<void> => {
  // On a full disk only memory has the last greeting.
  const lastSeen = (context.world.hosts.get(host.id) ?? host).lastSeen ?? 0
  // From its second greeting on, a host has this start's epoch from us.
  if (lastSeen >= context.startedAt) return
  const epochSeen = isAhead(hello.maxEpochSeen, context.epoch - 1) ? hello.maxEpochSeen : 0
  if (epochSeen === 0 && !hasUnknownOrders) return
  const { restore } = context.world.recovery
  // The last restore explains a host that has been away since before it.
  if (restore === null || lastSeen >= restore.since)
    await beginHold(context, { detectedBy: host.name, epochSeen })
  else if (epochSeen > restore.epochSeen) await saveRestore(context, { ...restore, epochSeen })
}

/** Starts a new host's fence at the orders that it has already accepted, so that they never count as a lead. */
export const firstFence = ({ id, journalCount }: HostRow): readonly Fence[] =>
  isAhead(journalCount, 0) ? [{ resource: `host/${id}`, value: journalCount }] : []

/**
 * Begins the hold if a host's greeting shows that the data folder was put back from an older copy: the host
 * has seen this start's epoch already, or has accepted more orders than the database has signed. `host` is
 * the stored row from before the greeting. Call it in a turn, before the host gets any order.
 */
export const detectOlderDatabase = async (
  context: Context,
  host: HostRow,
  hello: HelloBody,
): Promise<void> => {
  if (host.state !== 'active') return
  // A host's fence counts the orders signed for it, and its journal those that it accepted.
  const resource = `host/${host.id}`
  const [signed, accepted] = [await readFence(context.db, resource), hello.journalHead.count]
  const hasLead = isAhead(accepted, signed)
  // A lead that it had at its last greeting is older than this database: it was enrolled before, for example.
  await holdOnEvidence(context, { host, hello, hasUnknownOrders: hasLead && host.journalCount <= signed })
  // With both counters level again, the next older copy shows too.
  if (hasLead) await commitTold(context, { fences: [{ resource, value: accepted }] })
}
