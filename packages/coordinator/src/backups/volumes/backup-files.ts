// Reads single files of a backup, with the coordinator's own restic.
import { posix } from 'node:path'
import { PassThrough } from 'node:stream'
import { DroverError } from '@drover/protocol'
import type { BackupFile, BackupFiles, BackupPath } from '@drover/protocol/volumes'
import type { ReadableFile } from '../../system/readable-file.ts'
import { repositoryOf } from './open-repository.ts'
import { runOwnRestic } from './own-restic.ts'
import type { Repository } from './repository-files.ts'
import { chooseDefaultBackups } from './choose-backups.ts'
import type { VolumeJob } from './run-step.ts'
import { type VolumeBackup, volumesOf } from './volume-state.ts'

/** Every snapshot has its volume at this path. */
const TOP_FOLDER = '/volume'
const MAX_FILES = 10_000
const FILE_TYPES: Readonly<Record<string, BackupFile['type']>> = {
  file: 'file',
  dir: 'folder',
  symlink: 'link',
}

type Selection = BackupPath & { readonly claim: string }
type ResticNode = {
  readonly path?: string
  readonly type: string
  readonly size?: number
  readonly mtime: string
}

type Listing = {
  readonly repository: Repository
  readonly backup: VolumeBackup
  readonly entry: BackupFile
  readonly files: readonly BackupFile[]
}

/**
 * Returns the backups to look in: the named one, or else `preferred` and then all complete ones, newest
 * first.
 */
const requireBackups = (
  { context, cluster }: VolumeJob,
  { claim, backup: id }: Selection,
  preferred: VolumeBackup | undefined,
): { readonly repository: Repository; readonly backups: readonly VolumeBackup[] } => {
  const repository = repositoryOf(context, cluster.uid)
  const { isPruning, incomplete, backups: all } = volumesOf(context.state, cluster)
  if (isPruning) throw new DroverError('volume.busy', 'the coordinator is pruning the volume backups')
  const backups = (all?.get(claim) ?? [])
    .filter(({ snapshot }) => (id === undefined ? !incomplete.has(snapshot) : snapshot.startsWith(id)))
    .toSorted((a, b) => Number(b === preferred) - Number(a === preferred))
  if (repository === null || backups.length === 0)
    throw new DroverError(
      'resource.unknown',
      `${claim} has no backup${id === undefined ? '' : ` ${id}`}: see drover get volumes ${cluster.name} -o wide`,
    )
  return { repository, backups }
}

const fileOf = ({ path = '', type, size = 0, mtime }: ResticNode): BackupFile => ({
  path: path.slice(TOP_FOLDER.length + 1),
  type: FILE_TYPES[type] ?? 'other',
  bytes: size,
  modifiedAt: Date.parse(mtime) || 0,
})

/** Returns what a backup has at a path, followed by its contents if that is a folder. */
const listPath = async (
  job: VolumeJob,
  { repository, backup }: Pick<Listing, 'repository' | 'backup'>,
  path: string,
): Promise<readonly BackupFile[]> => {
  if (repository.volumes.unfetched.has(backup.snapshot))
    throw new DroverError('volume.busy', 'the coordinator is still fetching this backup from its copies')
  const found: BackupFile[] = []
  // A lock would make a check fail. A prune that begins meanwhile can only make this read fail.
  const args = ['ls', '--no-lock', '--json', backup.snapshot, posix.join(TOP_FOLDER, path)]
  const onLine = (line: string): void => {
    if (found.length > MAX_FILES + 1 || !line.startsWith('{')) return
    const node = JSON.parse(line) as ResticNode
    if (node.path !== undefined) found.push(fileOf(node))
  }
  await runOwnRestic(job, repository, { args, onLine })
  return found
}

/**
 * Finds the newest backup that has a path, unless `preferred` has it. A backup that can't be read is an
 * error.
 */
export const findPath = async (
  job: VolumeJob,
  selection: Selection,
  preferred?: VolumeBackup,
): Promise<Listing> => {
  const { claim, backup: id } = selection
  const { repository, backups } = requireBackups(job, selection, preferred)
  const path = posix.resolve('/', selection.path ?? '').slice(1)
  for (const backup of backups) {
    const found = await listPath(job, { repository, backup }, path)
    const entry = found.find((one) => one.path === path)
    if (entry !== undefined) return { repository, backup, entry, files: found.filter((one) => one !== entry) }
  }
  const list = `drover volume files ${job.cluster.name} ${claim}`
  throw new DroverError(
    'resource.unknown',
    id === undefined
      ? `no backup of ${claim} has ${JSON.stringify(path)}. A path begins at the volume's top folder, which this lists: ${list}`
      : `backup ${id} of ${claim} has no ${JSON.stringify(path)}. Leave out --backup to search the others, or list its files: ${list} --backup ${id}`,
  )
}

/** After a claim has lost data, the backup that a restore takes is more useful to browse than the newest. */
const browse = (job: VolumeJob, selection: Selection): Promise<Listing> =>
  findPath(job, selection, chooseDefaultBackups(job.context, job.cluster).get(selection.claim))

export const listBackupFiles = async (job: VolumeJob, selection: Selection): Promise<BackupFiles> => {
  const { backup, entry, files } = await browse(job, selection)
  return {
    backup: backup.snapshot.slice(0, 8),
    at: backup.at,
    entry,
    files: files.slice(0, MAX_FILES),
    hasMore: files.length > MAX_FILES,
  }
}

/** A folder comes as a tar archive. If restic fails, the stream is destroyed instead of ended. */
export const openBackupFile = async (job: VolumeJob, selection: Selection): Promise<ReadableFile> => {
  const { repository, backup, entry } = await browse(job, selection)
  if (entry.type !== 'file' && entry.type !== 'folder')
    throw new DroverError(
      'resource.conflict',
      `${JSON.stringify(entry.path)} is a link or a special file: download its folder instead`,
    )
  const parent = posix.join(TOP_FOLDER, posix.dirname(entry.path))
  const args = ['dump', '--no-lock', `${backup.snapshot}:${parent}`, `/${posix.basename(entry.path)}`]
  const read = (): PassThrough => {
    const output = new PassThrough()
    runOwnRestic(job, repository, { args, output }).then(
      () => output.end(),
      (error: unknown) => output.destroy(error as Error),
    )
    return output
  }
  return { size: entry.type === 'file' ? entry.bytes : null, read }
}
