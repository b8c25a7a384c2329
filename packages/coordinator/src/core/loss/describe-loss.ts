import type { Time } from '@drover/protocol'
import type { DataLoss, VolumeLoss } from '@drover/protocol/backups'
import { formatDuration, pluralize } from '@drover/protocol/summary'
import { formatFirst } from '../planner/cluster-state/names.ts'
import { describeLiveCopy } from '../volumes/databases.ts'
import type { Loss } from './cost-of-loss.ts'
import { ageWhenShown } from '../planner/ages.ts'

const NO_SURVIVOR = 'no backup would survive'

/** The present time, or `when-shown` for the text of a plan. */
type Now = Time | 'when-shown'

const describeAge = (restoresTo: Time, now: Now): string =>
  `backed up ${now === 'when-shown' ? ageWhenShown(restoresTo) : formatDuration(now - restoresTo)} ago`

export const describeVolumeLoss = (
  { name, backupAt, restoresTo, liveDatabase }: VolumeLoss,
  now: Now,
): string => {
  if (restoresTo === null) return `${name} (${backupAt === null ? 'no backup' : NO_SURVIVOR})`
  return `${name} (${describeAge(restoresTo, now)}${liveDatabase === null ? '' : `; ${describeLiveCopy(liveDatabase)}`})`
}

export const describeVolumeLosses = (volumes: readonly VolumeLoss[], now: Now, maxNames: number): string =>
  formatFirst(
    volumes.map((volume) => describeVolumeLoss(volume, now)),
    maxNames,
  )

export const describeObjectLoss = ({ loses, restoresTo }: DataLoss, now: Time): string => {
  if (restoresTo !== null) return describeAge(restoresTo, now)
  return loses === 'nothing' ? 'none would be lost' : NO_SURVIVOR
}

/** Says what makes the restore harder. */
export const describeObstacles = ({ byHand, lacksKey }: DataLoss): readonly string[] => [
  ...(byHand ? ["No usable backup of the coordinator would survive, so you'd restore by hand."] : []),
  ...(lacksKey ? ['No recovery key opens the newest copy that survives: `drover backup key create`'] : []),
]

const MAX_NAMES = 5

const describeExtent = ({ restoresTo, objects, volumes }: Loss, now: Time): string => {
  if (restoresTo !== null) return `the last ${formatDuration(now - restoresTo)}`
  const gone = volumes.filter((volume) => volume.restoresTo === null)
  if (objects.loses !== 'everything') return `all data of ${pluralize(gone.length, 'volume')}`
  return gone.length === volumes.length ? 'everything' : "all of the cluster's objects"
}

/** Says what the loss of `what` would cost, in a few sentences. */
export const describeLoss = (what: string, loss: Loss, now: Time): string => {
  const details = [
    `Objects: ${describeObjectLoss(loss.objects, now)}.`,
    `Volumes: ${describeVolumeLosses(loss.volumes, now, MAX_NAMES)}.`,
  ]
  return [
    `Losing ${what} would lose ${describeExtent(loss, now)}.`,
    ...(loss.volumes.length === 0 ? [] : details),
    ...describeObstacles(loss),
  ].join(' ')
}
