// Puts one file of a backup back into its claim's volume.
import { DroverError, shellLine, STEPS } from '@drover/protocol'
import type { FileRestore, RestoredFile } from '@drover/protocol/volumes'
import { findPath } from './backup-files.ts'
import { volumesInTransitOf } from './claim-holds.ts'
import { filesOf, readClaim } from './claim-source.ts'
import { requireRestic, runStep, type VolumeJob, watchJob } from './run-step.ts'
import { hostWithFilesOf } from './volume-status.ts'

type Request = FileRestore & { readonly namespace: string; readonly name: string }

const conflict = (message: string): DroverError => new DroverError('resource.conflict', message)

const locateVolume = async (job: VolumeJob, { namespace, name }: Request) => {
  const { context, cluster } = job
  const label = `${namespace}/${name}`
  const claim = await readClaim(job, { namespace, name })
  if (claim === undefined || claim.isDeleting)
    throw conflict(
      `${label} was deleted. To restore all of it: drover volume restore ${cluster.name} ${label}`,
    )
  if (volumesInTransitOf(context.state, cluster).claims.includes(label))
    throw conflict(`${label} is being moved or restored: try again when that has ended`)
  const host = hostWithFilesOf(context.state, cluster, claim)
  if (host === undefined)
    throw conflict(`no host of ${cluster.name} has the volume of ${label}: start a pod that mounts it`)
  return { host, volume: filesOf(job, claim) }
}

export const restoreFile = async (job: VolumeJob, request: Request): Promise<RestoredFile> => {
  const { namespace, name, as, overwrite = false } = request
  const claim = `${namespace}/${name}`
  const { backup, entry } = await findPath(job, { ...request, claim })
  const id = backup.snapshot.slice(0, 8)
  if (backup.mode === 'dump')
    throw conflict(`backup ${id} is a dump. To load it: drover volume restore ${job.cluster.name} ${claim}`)
  if (entry.type !== 'file') {
    const parent = entry.type === 'folder' ? entry.path : `${entry.path}/..`
    const download = ['drover', 'volume', 'download', job.cluster.name, claim, `/${parent}`, '--backup', id]
    throw conflict(
      `${JSON.stringify(entry.path)} isn't a regular file. To get its folder as a tar archive: ${shellLine(download)}`,
    )
  }
  const { host, volume } = await locateVolume(job, request)
  const params = {
    claim: { namespace, name },
    volume,
    restic: await requireRestic(job, host),
    snapshot: backup.snapshot,
    path: entry.path,
    ...(as !== undefined && { as }),
    overwrite,
  }
  const result = await watchJob(job, `the restore of a file on ${host.name}`, (watched) =>
    runStep(watched, ['volume.restore-file', host], params),
  )
  return { backup: id, at: backup.at, entry, ...STEPS['volume.restore-file'].result.parse(result) }
}
