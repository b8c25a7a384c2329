import { type CoordinatorRecovery, formatMessage, remedyFor } from '@drover/protocol'
import { formatUtcMinute } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderTable } from '../text/columns.ts'

const timeText = (at: number): string => `${formatUtcMinute(at)} UTC`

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

const pausedRollout = ({ id, title }: NonNullable<CoordinatorRecovery['pausedRollouts']>[number]): string =>
  `Rollout ${id} (${title}) was open in the backup, and is paused.\n  see it:    drover rollout status ${id}\n  continue:  drover rollout resume ${id}\n  cancel it: drover rollout cancel ${id}`

const removedHosts = ({ removedHosts: all = [] }: CoordinatorRecovery): readonly string[] =>
  all.map(({ said }) => `${formatMessage(said)}.\n  next: ${remedyFor(said) ?? ''}`)

const records = ({ records: all = [] }: CoordinatorRecovery): readonly string[] => {
  const rows = all.map(({ what, value, command }) => `  ${what}: ${value}\n    ${command}`)
  return rows.length === 0
    ? []
    : [['Check these settings, which are as old as the backup:', ...rows].join('\n')]
}

const supersededText = ({ addresses, at }: NonNullable<CoordinatorRecovery['superseded']>): string =>
  [
    `Another coordinator has taken over at ${addresses.join(', ') || 'an unknown address'}. This one stopped changing clusters and backups at ${timeText(at)}.`,
    ...addresses.slice(0, 1).map((url) => `  use the other one: drover recovery connect ${url}`),
    '  stop this one:     sudo systemctl disable --now drover-coordinator',
    '  or keep this one:  sudo drover-coordinator promote && sudo systemctl restart drover-coordinator',
  ].join('\n')

const followUps = ({
  missingHosts = [],
  lostClusters = [],
  waitingClusters = [],
  missingArtifacts = [],
}: CoordinatorRecovery): readonly string[] => [
  ...missingHosts.map(({ host, command }) =>
    command === null
      ? `${host} hasn't found this coordinator. If it is running, paste the output of this command there:\n  drover join-command`
      : `${host} hasn't found this coordinator. If it is running, run there:\n  ${command}`,
  ),
  ...lostClusters.map(({ cluster, servers, command }) => {
    const start = `Cluster ${cluster} can't work without ${servers.join(', ')}. If the loss is permanent,`
    return command === null
      ? `${start} add a host to restore it onto, then run drover recovery again:\n  drover join-command`
      : `${start} restore it:\n  ${command}`
  }),
  ...waitingClusters
    .filter(({ cluster }) => !lostClusters.some((lost) => lost.cluster === cluster))
    .map(
      ({ cluster, servers, needed }) =>
        `Cluster ${cluster} isn't changed until ${String(needed)} of these servers accept this coordinator: ${servers.join(', ')}. If they are permanently lost:\n  drover recovery lost ${servers.join(' ')}`,
    ),
  ...missingArtifacts.map(
    ({ name, command }) => `${name} is no longer in the cache. To import it again:\n  ${command}`,
  ),
]

const paragraphs = (report: CoordinatorRecovery): readonly string[] =>
  report.superseded === undefined
    ? [
        headline(report),
        ...comparison(report),
        ...removedHosts(report),
        ...warnings(report),
        ...records(report),
        ...followUps(report),
        ...report.pausedRuns.map(pausedRun),
        ...(report.pausedRollouts ?? []).map(pausedRollout),
      ]
    : [supersededText(report.superseded)]

/** The report that an admin reads before confirming a restore of the coordinator. */
export const renderRecoveryReport = (report: CoordinatorRecovery): string =>
  sanitizeText(`${paragraphs(report).join('\n\n')}\n`)
