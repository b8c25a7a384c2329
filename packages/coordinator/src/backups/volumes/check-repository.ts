import { rm } from 'node:fs/promises'
import { repositoryHashOf } from '@drover/protocol/volumes'
import { markDamaged } from './volume-state.ts'
import { quarantineForeignFiles } from './authenticate-files.ts'
import { writeOwnFiles } from './open-repository.ts'
import { runOwnRestic } from './own-restic.ts'
import { allBackupsIn } from './records.ts'
import {
  deleteFiles,
  listNames,
  pathIn,
  type Repository,
  rewriteRepository,
  scrubRepository,
} from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'

const findMissingSnapshots = async (repository: Repository): Promise<readonly string[]> => {
  const files = await listNames(repository, 'snapshots')
  return allBackupsIn(repository)
    .map(({ snapshot }) => snapshot)
    .filter((snapshot) => !files.has(`snapshots/${snapshot}`))
}

/** Whether every snapshot, tree and pack that a backup needs is there. Throws if restic can't tell. */
const hasIntactStructure = async (job: VolumeJob, repository: Repository): Promise<boolean> => {
  const { context, signal } = job
  await writeOwnFiles(repository)
  await quarantineForeignFiles(context, repository, ['keys'])
  const summaries: string[] = []
  const onLine = (line: string): void => void summaries.push(line)
  try {
    await runOwnRestic(job, repository, { args: ['check', '--no-lock', '--json'], onLine })
  } catch (error) {
    signal.throwIfAborted()
    if ((await quarantineForeignFiles(context, repository, ['index', 'snapshots'])).length > 0)
      return hasIntactStructure(job, repository)
    if (summaries.some((line) => /"num_errors":[1-9]/.test(line))) return false
    if ((await scrubRepository(repository, job, ['index', 'snapshots'])) > 0) return false
    throw error
  }
  return (await findMissingSnapshots(repository)).length === 0
}

/** Checks the repository's structure, and records the result in the state. Returns false if it is damaged. */
export const checkRepository = async (job: VolumeJob, repository: Repository): Promise<boolean> => {
  const { volumes } = repository
  const { additions } = volumes
  if (await hasIntactStructure(job, repository)) {
    volumes.checked = { additions, at: job.context.now() }
    volumes.incomplete = new Set()
    return true
  }
  // Known damage fails every check, and isn't worth reading all the data again.
  if (volumes.incomplete.size === 0) await scrubRepository(repository, job)
  markDamaged(volumes)
  return false
}

/** Asks restic which snapshots it would have to change, because they refer to data that no index lists. */
const findIncomplete = async (job: VolumeJob, repository: Repository) => {
  const shortIds = new Set<string>()
  let current = ''
  const onLine = (line: string): void => {
    current = /^snapshot ([0-9a-f]{8}) of /.exec(line)?.[1] ?? current
    if (/^would (?:save|delete) /.test(line)) shortIds.add(current)
  }
  await runOwnRestic(job, repository, { args: ['repair', 'snapshots', '--dry-run'], onLine })
  const lacking = allBackupsIn(repository).filter(({ snapshot }) => shortIds.has(snapshot.slice(0, 8)))
  return new Set([...lacking.map(({ snapshot }) => snapshot), ...(await findMissingSnapshots(repository))])
}

/**
 * Removes the damaged files and has restic repair the repository. Only indexes are recorded as permanently
 * deleted, because they can be rebuilt. Any other file can still be recovered from a copy.
 */
const salvage = async (job: VolumeJob, repository: Repository): Promise<void> => {
  const damaged = [...repository.volumes.damaged]
  const ofType = (type: string): readonly string[] => damaged.filter((file) => file.startsWith(type))
  const packs = ofType('data/')
  const drop = (file: string): Promise<void> => rm(pathIn(repository, file), { force: true })
  await deleteFiles(repository, ofType('index/'))
  await Promise.all([...ofType('snapshots/'), ...ofType('records/')].map(drop))
  await runOwnRestic(job, repository, { args: ['repair', 'index'] })
  const ids = packs.flatMap((file) => repositoryHashOf(file) ?? [])
  if (ids.length > 0) await runOwnRestic(job, repository, { args: ['repair', 'packs', ...ids] })
  await Promise.all(packs.map(drop))
  for (const file of damaged) repository.volumes.damaged.delete(file)
}

/**
 * Repairs the damage that couldn't be fixed from a copy, and finds the incomplete backups. If the volume
 * still has the lost data, the next backup stores it again, which can make those backups complete.
 */
export const repairRepository = async (job: VolumeJob, repository: Repository): Promise<void> => {
  const { volumes } = repository
  const { additions, damageRevision } = volumes
  if (volumes.damaged.size === 0 && (await hasIntactStructure(job, repository)))
    volumes.incomplete = new Set()
  else
    await rewriteRepository(repository, ['index'], async () => {
      await writeOwnFiles(repository)
      await salvage(job, repository)
      volumes.incomplete = await findIncomplete(job, repository)
    })
  // A copy that was updated before the damage was found may lack the same data, until its next update.
  for (const copy of volumes.copies.values()) copy.held = new Set()
  volumes.revision += 1
  volumes.checked = { additions, at: job.context.now() }
  volumes.needsRepair = volumes.damageRevision !== damageRevision
}
