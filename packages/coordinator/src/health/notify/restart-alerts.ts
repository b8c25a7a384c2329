import type { Overview, Time } from '@drover/protocol'
import { buildSummaries, type Summary, utcTimeFormatter } from '@drover/protocol/summary'
import { isStartUnderWay, unplannedRestartAlertOf } from '../../core/notify/unplanned-restart.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { unplannedBootsOf } from '../../hosts/sessions/unplanned-boots.ts'

/**
 * Returns an alert for each cluster that is still starting after a power cut, and forgets the boots of the
 * others.
 */
export const trackUnplannedRestarts = (
  state: FleetState,
  overview: Overview,
  now: Time,
): readonly Summary[] => {
  const all = unplannedBootsOf(state)
  if (all.size === 0) return []
  const summaries = Map.groupBy(
    buildSummaries(overview, { clock: utcTimeFormatter(now) }, now),
    ({ cluster }) => cluster,
  )
  return [...all].flatMap(([cluster, boots]) => {
    const own = summaries.get(cluster) ?? []
    const waiting = own.find(({ kind }) => kind === 'reconnecting')
    for (const [id, boot] of boots) if (!isStartUnderWay(boot, own, now)) boots.delete(id)
    if (boots.size === 0) all.delete(cluster)
    if (waiting === undefined) return []
    const servers = serverIdsIn(state.clusters.get(cluster)?.resolved.roles ?? {}).length
    return unplannedRestartAlertOf({ servers, boots: [...boots.values()], waiting }, now) ?? []
  })
}
