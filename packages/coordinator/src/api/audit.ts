import { type AuditEntry, type Event, type LogEntry, render } from '@drover/protocol'
import { deedText } from '@drover/protocol/say'
import type { Context } from '../context.ts'
import { askAuditWitnesses } from '../intake/audit-witnesses.ts'
import { type LogWanted, readAudit, readDeeds } from '../store/audit.ts'
import { readEventsBack } from '../store/events.ts'
import { membersOf } from '../world/world.ts'
import type { Handlers } from './types.ts'

const [MOST, PAGE, NEWEST] = [1_000, 100, 999_999_999_999_999]

type Line = { readonly seq: number; readonly entry: LogEntry }

const ofDeed = (deed: AuditEntry): Line => {
  const { seq, at, who, via, from, cluster, plan, outcome, why } = deed
  const text = `${deedText(deed)}${outcome === 'asked' ? ' (no outcome yet)' : ''}`
  const place = `${via === 'page' ? 'this page' : 'the API'}, ${from}`
  return {
    seq,
    entry: { id: `a${String(seq)}`, at, who, from: place, text, cluster, forecast: plan, refused: why },
  }
}

const ofEvent = ({ seq, at, cluster, said }: Event): Line => ({
  seq,
  entry: {
    id: `e${String(seq)}`,
    at,
    who: null,
    from: null,
    text: render(said),
    cluster,
    forecast: null,
    refused: null,
  },
})

const eventsFor = async ({ db, world }: Context, wanted: LogWanted): Promise<Line[]> => {
  const { roles = {} } = world.clusters.get(wanted.cluster ?? '')?.settled ?? {}
  const members = membersOf(world, roles).map(({ name }) => name)
  return (await readEventsBack(db, wanted, members)).map(ofEvent)
}

/**
 * Merges two lists into one page, keeping each list's own order even if the clock jumped. Also returns the
 * cursor for the next page.
 */
const merge = (lists: readonly [Line[], Line[]], from: readonly number[]) => {
  const [entries, reached] = [[] as LogEntry[], [...from]]
  const timeOf = (at: 0 | 1): number => lists[at][0]?.entry.at ?? -1
  while (entries.length < PAGE) {
    const at = timeOf(0) > timeOf(1) ? 0 : 1
    const line = lists[at].shift()
    if (line === undefined) break
    entries.push(line.entry)
    reached[at] = line.seq
  }
  return { entries, earlier: lists.flat().length === 0 ? null : reached.join('-') }
}

/** Handlers for the audit log: the raw entries, and a readable log merged with the events. */
export const audit: Handlers<'audit'> = {
  'audit.list': async ({ db }, { query: { after = 0, since = 0, limit = MOST } }) =>
    readAudit(db, { after: Number(after), since: Number(since), limit: Math.min(MOST, Number(limit)) }),

  'audit.witnesses': (context) => askAuditWitnesses(context),

  'audit.log': async (context, { query: { before, by, cluster = null, host = null }, principal }) => {
    const [deed = NEWEST, event = NEWEST] = before?.split('-').map(Number) ?? []
    const wanted = { cluster: principal.cluster ?? cluster, host, limit: PAGE + 1 }
    const deeds =
      by === 'drover' ? [] : (await readDeeds(context.db, { ...wanted, before: deed })).map(ofDeed)
    return merge(
      [deeds, by === 'people' ? [] : await eventsFor(context, { ...wanted, before: event })],
      [deed, event],
    )
  },
}
