import type { CoordinatorRecovery } from '@drover/protocol'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderTable } from '../text/table.ts'

const timeText = (at: number): string => `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`

const headline = ({ since, detectedBy, confirmed }: CoordinatorRecovery): string => {
  if (since === null) return "The coordinator's database hasn't been restored: there is nothing to confirm."
  if (confirmed !== null)
    return `${confirmed.by} confirmed the restore at ${timeText(confirmed.at)}.\nRepair, catch-up, certificate renewal and pruning are on.`
  const cause =
    detectedBy === null ? 'was restored from a backup' : `is an older copy, as ${detectedBy} showed`
  return `The coordinator's database ${cause} (${timeText(since)}).\nRepair, catch-up, certificate renewal and pruning are off until an admin confirms it.`
}

const comparison = ({ held, differences }: CoordinatorRecovery): readonly string[] => {
  if (!held) return []
  if (differences.length === 0) return ['No host that has reported differs from the backup.']
  const rows = differences.map(({ host, what, backup, now }) => [host, what, backup, now])
  return [
    renderTable(['HOST', 'WHAT', 'IN THE BACKUP', 'NOW'], rows).trimEnd(),
    'Repair and catch-up follow the specs in the backup. If yours are newer, apply them before you confirm.',
  ]
}

const warnings = ({
  differences,
  unreported,
  unknownClusters,
  needsPromotion,
}: CoordinatorRecovery): readonly string[] => [
  ...(unreported.length === 0
    ? []
    : [`Not compared, because they haven't reported yet: ${unreported.join(', ')}`]),
  ...unknownClusters.map(
    (name) =>
      `Cluster ${name} isn't in the backup. It keeps its data and tokens when you apply its spec: drover apply -f SPEC`,
  ),
  ...(differences.some(({ what }) => what === 'snapshot restores')
    ? [
        'Hosts that were restored from a snapshot after the backup refuse orders. Restore a newer backup of the coordinator.',
      ]
    : []),
  ...(needsPromotion
    ? [
        'Hosts refuse orders from this coordinator. Make sure that no second one is running, then run on its machine:\n  sudo drover-coordinator promote && sudo systemctl restart drover-coordinator',
      ]
    : []),
]

const pausedRun = ({ id, cluster }: CoordinatorRecovery['pausedRuns'][number]): string =>
  `Run ${id} on ${cluster} was open in the backup, and is paused.\n  see it:    drover describe run ${id}\n  continue:  drover resume ${id}\n  cancel it: drover cancel ${id}`

/** The report that an admin reads before confirming a restore of the coordinator. */
export const renderRecoveryReport = (report: CoordinatorRecovery): string =>
  sanitizeText(
    `${[headline(report), ...comparison(report), ...warnings(report), ...report.pausedRuns.map(pausedRun)].join('\n\n')}\n`,
  )
