// Keeps one large volume from filling a disk: by its size before its backup, and by its uploads during it.
import { DroverError, type StepParams } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import type { Omissions } from '@drover/protocol/volumes'
import { exclusionOf, needsKnownSize, whyNotCovered } from '../../core/volumes/policy.ts'
import { type DiskSpace, findShortage, roomForBackup, type Shortage } from '../../core/volumes/room.ts'
import type { QueryDeps } from '../../fleet/context.ts'
import { inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import { readUsage } from '../../hosts/queries/read-usage.ts'
import type { HostRow } from '../../store/hosts.ts'
import { MIB } from '../../system/free-space.ts'
import { type Repository, requireSpace } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'
import { copyLocationsOf } from './volume-copies.ts'
import { volumesOf } from './volume-state.ts'

type Subject = {
  readonly name: string
  readonly host: HostRow
  readonly source: StepParams<'volume.backup'>['source']
  readonly omit?: Omissions
  readonly isMove?: boolean
}

/**
 * Returns null if the size isn't known, as for a dump. Throws if the claim may be backed up only with a known
 * size.
 */
export const measureVolume = async (
  { context, cluster }: VolumeJob,
  { name, host, source, omit }: Subject,
): Promise<number | null> => {
  if (!('storage' in source)) return null
  const { report, error } = await inspectServer(context, host, {
    topic: 'volume-size',
    params: { ...source, ...(omit && { omit }) },
  })
  if (report !== null) return report.bytes
  if (needsKnownSize(cluster.spec, volumesOf(context.state, cluster).claims?.get(name)))
    throw new DroverError('volume.failed', `it is a shared volume, and its size can't be measured: ${error}`)
  return null
}

export const readDiskSpace = async (
  context: QueryDeps,
  hosts: readonly HostRow[],
): Promise<readonly (DiskSpace | null)[]> =>
  (await readUsage(context, hosts)).map(
    (usage) => usage && { diskBytes: usage.diskMb * MIB, freeBytes: (usage.diskMb - usage.diskUsedMb) * MIB },
  )

const readSharedCopies = async (
  { context, cluster }: VolumeJob,
  { volumes }: Repository,
  claim: string,
): Promise<readonly (DiskSpace | null)[]> => {
  const { state } = context
  const isShared = [...(volumes.claims ?? [])].some(
    ([name, one]) =>
      name !== claim && (exclusionOf(cluster.spec, one) ?? whyNotCovered(cluster.spec, one)) === null,
  )
  const working = copyLocationsOf(state, cluster).filter(
    ({ isChosen, copy }) => isChosen && copy.failure === undefined,
  )
  if (!isShared || working.some(({ isOffSite }) => isOffSite)) return []
  const hosts = working.flatMap(({ host }) => (host === null ? [] : (state.hosts.get(host) ?? [])))
  return readDiskSpace(context, hosts)
}

/** A move travels through the repository, so excluding its claim wouldn't help. */
const lastWayOutOf = ({ name, isMove }: Pick<Subject, 'name' | 'isMove'>): string =>
  isMove === true
    ? `copy the files of ${name} into a new claim yourself`
    : `add ${name} to volumeBackups.exclude`

const waysOutOf = (subject: Pick<Subject, 'name' | 'isMove'>, folder: string): string =>
  `Free space there, move ${folder} to a larger disk, or ${lastWayOutOf(subject)}`

const describeShortage = ({ where, needed, room }: Shortage, subject: Subject, folder: string): string =>
  where === 'coordinator'
    ? `it needs ${formatSize(needed)}, and the coordinator's disk has room for ${formatSize(room)}. ${waysOutOf(subject, folder)}`
    : `it needs ${formatSize(needed)}, and the hosts that store copies have room for ${formatSize(room)}, so the other claims' backups would get no copy. Free space there, add an off-site target, or ${lastWayOutOf(subject)}`

/** Throws `copy.space` if a claim's backup doesn't fit. Otherwise it returns how much the backup may upload. */
export const requireRoom = async (
  job: VolumeJob,
  repository: Repository,
  subject: Subject,
): Promise<number> => {
  const coordinator = await requireSpace(job.context, repository, 0)
  const bytes = await measureVolume(job, subject)
  const history = repository.volumes.backups?.get(subject.name) ?? []
  const earlierBytes = history.filter(({ mode }) => mode !== 'dump').map((backup) => backup.bytes)
  const copies = bytes === null ? [] : await readSharedCopies(job, repository, subject.name)
  const shortage = findShortage({ bytes: bytes ?? 0, earlierBytes, coordinator, copies })
  if (shortage === null) return roomForBackup(coordinator)
  throw new DroverError('copy.space', describeShortage(shortage, subject, job.context.dataDir.volumes))
}

/** Counts an upload of the running backup, and throws `copy.space` once that has used its room. */
export const spendRoom = ({ volumes: { active } }: Repository, bytes: number, folder: string): void => {
  if (active === null) return
  active.roomBytes -= bytes
  if (active.roomBytes < 0)
    throw new DroverError(
      'copy.space',
      `it needs more room than the coordinator's disk has. ${waysOutOf({ name: active.claims.join(' or ') }, folder)}`,
    )
}
