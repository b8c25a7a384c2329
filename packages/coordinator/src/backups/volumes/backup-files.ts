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
import type { VolumeBackup } from './volume-state.ts'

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

const findBackup = (
  { context, cluster }: VolumeJob,
  { volumes }: Repository,
  { claim, backup: id }: Selection,
): VolumeBackup | undefined => {
  if (volumes.isPruning) throw new DroverError('volume.busy', 'the coordinator is pruning the volume backups')
  return id === undefined
    ? chooseDefaultBackups(context, cluster).get(claim)
    : volumes.backups?.get(claim)?.find(({ snapshot }) => snapshot.startsWith(id))
}

const requireBackup = (
  job: VolumeJob,
  selection: Selection,
): { readonly repository: Repository; readonly backup: VolumeBackup } => {
  const { context, cluster } = job
  const { claim, backup: id } = selection
  const repository = repositoryOf(context, cluster.uid)
  const backup = repository === null ? undefined : findBackup(job, repository, selection)
  if (repository === null || backup === undefined)
    throw new DroverError(
      'resource.unknown',
      `${claim} has no backup${id === undefined ? '' : ` ${id}`}: see drover get volumes ${cluster.name} -o wide`,
    )
  if (repository.volumes.unfetched.has(backup.snapshot))
    throw new DroverError('volume.busy', 'the coordinator is still fetching this backup from its copies')
  return { repository, backup }
}

const fileOf = ({ path = '', type, size = 0, mtime }: ResticNode): BackupFile => ({
  path: path.slice(TOP_FOLDER.length + 1),
  type: FILE_TYPES[type] ?? 'other',
  bytes: size,
  modifiedAt: Date.parse(mtime) || 0,
})

export const listBackupFiles = async (job: VolumeJob, selection: Selection): Promise<BackupFiles> => {
  const { repository, backup } = requireBackup(job, selection)
  const path = posix.resolve('/', selection.path ?? '').slice(1)
  const found: BackupFile[] = []
  // A lock would make a check fail. A prune that begins meanwhile can only make this read fail.
  const args = ['ls', '--no-lock', '--json', backup.snapshot, posix.join(TOP_FOLDER, path)]
  const onLine = (line: string): void => {
    if (found.length > MAX_FILES + 1 || !line.startsWith('{')) return
    const node = JSON.parse(line) as ResticNode
    if (node.path !== undefined) found.push(fileOf(node))
  }
  await runOwnRestic(job, repository, { args, onLine })
  const id = backup.snapshot.slice(0, 8)
  const entry = found.find((one) => one.path === path)
  if (entry === undefined)
    throw new DroverError(
      'resource.unknown',
      `backup ${id} of ${selection.claim} has no ${JSON.stringify(path)}. List its files with drover volume files ${job.cluster.name} ${selection.claim} --backup ${id}, or older backups with drover get volumes ${job.cluster.name} -o wide`,
    )
  const files = found.filter((one) => one !== entry)
  return {
    backup: id,
    at: backup.at,
    entry,
    files: files.slice(0, MAX_FILES),
    hasMore: files.length > MAX_FILES,
  }
}

/** A folder comes as a tar archive. If restic fails, the stream is destroyed instead of ended. */
export const openBackupFile = async (job: VolumeJob, selection: Selection): Promise<ReadableFile> => {
  const { backup: id, entry } = await listBackupFiles(job, selection)
  if (entry.type !== 'file' && entry.type !== 'folder')
    throw new DroverError(
      'resource.conflict',
      `${JSON.stringify(entry.path)} is a link or a special file: download its folder instead`,
    )
  const { repository, backup } = requireBackup(job, { ...selection, backup: id })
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
