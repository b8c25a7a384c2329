import type { Time } from '@drover/protocol'
import type { BackupStatus, ListedBackup, LocationStatus } from '@drover/protocol/backups'
import { ensureFullStop, formatDuration, formatList, pluralize } from '@drover/protocol/summary'
import type { Loss } from '../../core/loss/cost-of-loss.ts'
import { describeLoss } from '../../core/loss/describe-loss.ts'
import type { Exposure } from './exposure.ts'

export type BackupFacts = Omit<BackupStatus, 'summary' | 'exposure'> & { readonly exposure: Exposure | null }
type Line = readonly [label: string, text: string]

const ADD_TARGET =
  'To add one: `drover backup target add offsite s3://BUCKET/drover --credentials-file s3.env`'

const placeName = ({ kind, name, onCoordinatorDisk }: ListedBackup['locations'][number]): string => {
  if (kind === 'coordinator') return 'the coordinator'
  if (onCoordinatorDisk === true) return `target ${name} (on the coordinator's machine)`
  return kind === 'host' ? name : `target ${name}`
}

const describeNewest = ({ cluster, backups, newest }: BackupFacts, now: Time): string => {
  const backup = backups.find(({ name }) => name === newest)
  if (backup !== undefined)
    return `${formatDuration(now - backup.at)} old, on ${formatList(backup.locations.map(placeName))}.`
  return cluster === null ? 'None yet.' : `None yet. To take one: \`drover snapshot create ${cluster}\``
}

const describeLocation = (location: LocationStatus, now: Time): readonly Line[] => {
  const { state, error, backups, newestAt } = location
  if (error !== null) return [['Failing location', ensureFullStop(`${placeName(location)}: ${error}`)]]
  const held =
    newestAt === null
      ? 'has no backup yet'
      : `has ${pluralize(backups, 'backup')}, the newest ${formatDuration(now - newestAt)} old`
  return state === 'behind' ? [['Location behind', `${placeName(location)} ${held}.`]] : []
}

const describeWorstHost = (loss: Exposure['host'], { cluster }: BackupFacts, now: Time): string => {
  const { loses, host, isCoordinator, uncounted } = loss
  if (loses === 'nothing')
    return `${uncounted.length === 0 ? 'Nothing' : 'No object'} would be lost, because enough servers keep running.`
  if (host === null) return describeLoss(isCoordinator ? "the coordinator's machine" : 'a host', loss, now)
  const isShared = isCoordinator && cluster !== null
  return describeLoss(isShared ? `${host}, which also runs the coordinator,` : host, loss, now)
}

const describeHostLoss = ({ host, site }: Exposure, status: BackupFacts, now: Time): string =>
  [
    describeWorstHost(host, status, now),
    ...(host.uncounted.length === 0 ? [] : [`This leaves out ${formatList(host.uncounted)}.`]),
    ...(site.volumes.length > host.volumes.length
      ? [`For each host: \`drover what-if ${status.cluster ?? ''}\``]
      : []),
  ].join(' ')

const describeSiteLoss = (loss: Loss, { locations }: BackupFacts, now: Time): string => {
  const text = describeLoss('the site', loss, now)
  return locations.some(
    ({ kind, onCoordinatorDisk }) => kind !== 'coordinator' && kind !== 'host' && onCoordinatorDisk !== true,
  )
    ? text
    : `${text} There is no off-site target. ${ADD_TARGET}`
}

const DRILL_OUTCOMES = { passed: 'Passed', failed: 'Failed', skipped: 'Skipped' }

const describeDrills = ({ cluster, lastDrill, lastProved }: BackupFacts, now: Time): readonly Line[] => {
  if (cluster === null) return []
  const proved: Line = [
    'Last proved restore',
    lastProved === null
      ? `None yet. To run a drill now: \`drover backup verify ${cluster}\``
      : `${formatDuration(now - lastProved.at)} ago, read from ${lastProved.location}, with ${pluralize(lastProved.objects ?? 0, 'object')}.`,
  ]
  if (lastDrill === null || lastDrill.reason === null) return [proved]
  const { outcome, at, reason } = lastDrill
  const text = `${DRILL_OUTCOMES[outcome]} ${formatDuration(now - at)} ago: ${reason}`
  return [proved, ['Last drill', ensureFullStop(text)]]
}

const linesOf = (status: BackupFacts, now: Time): readonly Line[] => {
  const { exposure, locations } = status
  const newest: Line = ['Newest backup', describeNewest(status, now)]
  if (exposure === null) return [newest]
  return [
    newest,
    ...locations.flatMap((location) => describeLocation(location, now)),
    ['If one host is lost', describeHostLoss(exposure, status, now)],
    ['If the site is lost', describeSiteLoss(exposure.site, status, now)],
    ...describeDrills(status, now),
  ]
}

/** Puts a backup status into words, for the CLI and the web page. */
export const summarizeBackupStatus = (status: BackupFacts, now: Time): BackupStatus['summary'] =>
  linesOf(status, now).map(([label, text]) => ({ label, text }))
