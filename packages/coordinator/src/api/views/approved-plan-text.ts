import { formatMessage } from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { readPlanRow } from '../../store/plans.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { summarizePlanChanges } from '../../clusters/plans/plan-outline.ts'

const MAX_CACHED = 1_000

/** An approved plan never changes, and its row may be megabytes, so the log reads each one only once. */
const textsOf = memoizeByIdentity((_state: FleetState) => new Map<string, string>())

/** Returns what an approved plan does, such as "adds 2 servers", or null if the plan has been pruned. */
export const approvedPlanText = async (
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
