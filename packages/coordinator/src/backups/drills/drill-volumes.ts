import { randomInt } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { checkRepository } from '../volumes/check-repository.ts'
import { repositoryOf } from '../volumes/open-repository.ts'
import { requireServers } from '../volumes/read-claims.ts'
import { type Repository, scrubRepository } from '../volumes/repository-files.ts'
import { requireRestic, runStep, type VolumeJob, watchJob } from '../volumes/run-step.ts'
import { queueWork, type VolumeBackup } from '../volumes/volume-state.ts'

export type VolumeVerdict = {
  readonly volume?: string
  readonly outcome?: 'failed'
  readonly reason?: string
}

const chooseBackup = ({ volumes }: Repository): VolumeBackup | undefined => {
  const newest = [...(volumes.backups?.values() ?? [])].flatMap(
    (history) => history.find(({ snapshot }) => !volumes.incomplete.has(snapshot)) ?? [],
  )
  return newest[randomInt(newest.length || 1)]
}

/** Returns what is wrong with the repository's files or its structure, or null. */
const findDamage = async (job: VolumeJob, repository: Repository): Promise<string | null> => {
  const damaged = await scrubRepository(repository, job)
  if (damaged > 0) return `have ${pluralize(damaged, 'damaged file')}`
  const isIntact = await queueWork(repository.volumes, 'check', () =>
    watchJob(job, 'restic check on the coordinator', (watched) => checkRepository(watched, repository)),
  )
  return isIntact ? null : 'lack files'
}

/** Checks a cluster's volume backups, and restores a sample of one claim's newest backup. */
export const drillVolumes = async (job: VolumeJob): Promise<VolumeVerdict> => {
  const repository = repositoryOf(job.context, job.cluster.uid)
  if (repository === null || (repository.volumes.backups?.size ?? 0) === 0) return {}
  if (repository.volumes.isFetching)
    return { reason: "the volume backups weren't checked: they are still being fetched from their copies" }
  try {
    const damage = await findDamage(job, repository)
    if (damage !== null)
      return {
        outcome: 'failed',
        reason: `the volume backups ${damage}, which Drover now fetches from their copies`,
      }
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    return { reason: `the volume backups weren't checked: ${error.message}` }
  }
  return queueWork(repository.volumes, 'other', () => restoreSample(job, repository))
}

const restoreSample = async (job: VolumeJob, repository: Repository): Promise<VolumeVerdict> => {
  const backup = chooseBackup(repository)
  if (backup === undefined) return {}
  const { namespace, name } = backup.claim
  try {
    const [host] = requireServers(job.context, job.cluster)
    const params = {
      claim: { namespace, name },
      snapshot: backup.snapshot,
      restic: await requireRestic(job, host),
    }
    await watchJob(job, `its restore on ${host.name}`, (watched) =>
      runStep(watched, ['volume.drill', host], params),
    )
    return { volume: claimNameOf(backup.claim) }
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    const claim = claimNameOf(backup.claim)
    // Any other error says nothing about the backup, so the result of the cluster's backup stands.
    return error.code === 'volume.damaged'
      ? { outcome: 'failed', reason: `the backup of ${claim} wasn't restored: ${error.message}` }
      : { reason: `the backup of ${claim} wasn't tested: ${error.message}` }
  }
}
