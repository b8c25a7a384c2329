import { type ActivityLogEntry, type AuditEntry, type Event, formatMessage } from '@drover/protocol'
import { formatAuditAction, formatList } from '@drover/protocol/summary'
import type { Context } from '../../../fleet/context.ts'
import { queryAuditHashesOnHosts } from '../../../hosts/queries/audit-witnesses.ts'
import { type AuditFilter, readAudit, readAuditedActions } from '../../../store/auth/audit.ts'
import { readEventsBefore } from '../../../store/events.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../../fleet/state/queries.ts'
import type { Handlers } from '../../types.ts'
import { readPlanRow } from '../../../store/plans.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import { summarizePlanChanges } from '../../../clusters/plans/plan-outline.ts'

const MAX_CACHED = 1_000

/** An approved plan never changes, and its row may be megabytes, so the log reads each one only once. */
const textsOf = memoizeByIdentity((_state: FleetState) => new Map<string, string>())

/** Returns what an approved plan does, such as "adds 2 servers", or null if the plan has been pruned. */
const approvedPlanText = async (
  context: Pick<Context, 'db' | 'state'>,
  id: string,
): Promise<string | null> => {
  const texts = textsOf(context.state)
  const cached = texts.get(id)
  if (cached !== undefined) return cached
  const row = await readPlanRow(context.db, id)
  if (row === null) return null
  const text = formatList((await summarizePlanChanges(context, row)).does.map(formatMessage))
  if (texts.size >= MAX_CACHED) texts.clear()
  texts.set(id, text)
  return text
}

type Deps = Pick<Context, 'db' | 'state' | 'pendingQueries' | 'now' | 'hub'>

const MAX_LIMIT = 1_000
const PAGE_SIZE = 100
const MAX_SEQ = 999_999_999_999_999

type Line = { readonly seq: number; readonly entry: ActivityLogEntry }

const lineFromAuditEntry = async (context: Deps, deed: AuditEntry): Promise<Line> => {
  const { seq, at, who, via, from, cluster, plan, outcome, why } = deed
  const text = `${formatAuditAction(deed)}${outcome === 'asked' ? ' (no outcome yet)' : ''}`
  const source = `${via === 'page' ? 'this page' : 'the API'}, ${from}`
  const isApproval = deed.what === 'forecast.approve' && outcome === 'done' && plan !== null
  const does = isApproval ? await approvedPlanText(context, plan) : null
  return {
    seq,
    entry: {
      id: `a${String(seq)}`,
      at,
      who,
      from: source,
      text,
      cluster,
      forecast: plan,
      refused: why,
      ...(does === null ? {} : { does }),
    },
  }
}

const lineFromEvent = ({ seq, at, cluster, said: message }: Event): Line => ({
  seq,
  entry: {
    id: `e${String(seq)}`,
    at,
    who: null,
    from: null,
    text: formatMessage(message),
    cluster,
    forecast: null,
    refused: null,
  },
})

const eventsFor = async ({ db, state }: Deps, filter: AuditFilter): Promise<Line[]> => {
  const { roles = {} } = state.clusters.get(filter.cluster ?? '')?.resolved ?? {}
  const members = memberHostsOf(state, roles).map(({ name }) => name)
  return (await readEventsBefore(db, filter, members)).map(lineFromEvent)
}

/**
 * Merges audit entries and events by time into one page, keeping each list's own order even if the clock
 * jumped. Also returns the cursor for the next page.
 */
const mergePage = (lists: readonly [Line[], Line[]], from: readonly number[]) => {
  const entries: ActivityLogEntry[] = []
  const reached = [...from]
  const timeOf = (at: 0 | 1): number => lists[at][0]?.entry.at ?? -1
  while (entries.length < PAGE_SIZE) {
    const at = timeOf(0) > timeOf(1) ? 0 : 1
    const line = lists[at].shift()
    if (line === undefined) break
    entries.push(line.entry)
    reached[at] = line.seq
  }
  return { entries, earlier: lists.flat().length === 0 ? null : reached.join('-') }
}

/** Handlers for the audit log: the raw entries, and a readable log merged with the events. */
export const auditHandlers: Handlers<'audit'> = {
  'audit.list': async ({ db }, { query: { after = 0, since = 0, limit = MAX_LIMIT } }) =>
    readAudit(db, { after: Number(after), since: Number(since), limit: Math.min(MAX_LIMIT, Number(limit)) }),

  'audit.witnesses': (context) => queryAuditHashesOnHosts(context),

  'audit.log': async (context, { query: { before, by, cluster = null, host = null }, principal }) => {
    const [deed = MAX_SEQ, event = MAX_SEQ] = before?.split('-').map(Number) ?? []
    const filter = { cluster: principal.cluster ?? cluster, host, limit: PAGE_SIZE + 1 }
    const actions = by === 'drover' ? [] : await readAuditedActions(context.db, { ...filter, before: deed })
    const auditLines = await Promise.all(actions.map((action) => lineFromAuditEntry(context, action)))
    return mergePage(
      [auditLines, by === 'people' ? [] : await eventsFor(context, { ...filter, before: event })],
      [deed, event],
    )
  },
}
