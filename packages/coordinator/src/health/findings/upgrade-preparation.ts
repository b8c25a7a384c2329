import { createMessage, type Finding, formatNameList } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { preparationsOf } from '../../hosts/releases/preparations.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Reports how far the next upgrade is downloaded. A failure becomes a warning once it has been repeated. It
 * belongs to no condition, so it never keeps the upgrade from starting.
 */
export const findUpgradePreparation = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const preparation = preparationsOf(state).get(name)
  if (preparation === undefined || preparation.downloads.size === 0) return []
  const { version, downloads } = preparation
  const results = [...preparation.results].filter(([host]) => downloads.has(host))
  const failures = results.flatMap(([host, result]) =>
    result.state === 'failed' ? [{ host, ...result }] : [],
  )
  const problems = [...Map.groupBy(failures, ({ why }) => why)].map(([why, alike]) => {
    const ids = alike.map(({ host }) => host)
    const hosts = formatNameList(ids.map((id) => hostNameOf(state, id)))
    const level = alike.some(({ at, since }) => at > since) ? 'asks' : 'note'
    return finding(level, createMessage('finding.preparation-failed', { version, hosts, why }), ids)
  })
  const prepared = results.filter(([, result]) => result.state === 'prepared').length
  const progress = createMessage('finding.upgrade-prepared', { version, prepared, total: downloads.size })
  return [...problems, finding('note', progress)]
}
