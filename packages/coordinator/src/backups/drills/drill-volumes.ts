import { randomInt } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { repositoryOf } from '../volumes/open-repository.ts'
import { requireServers } from '../volumes/read-claims.ts'
import { type Repository, scrubRepository } from '../volumes/repository-files.ts'
import { requireRestic, runStep, type VolumeJob } from '../volumes/run-step.ts'
import type { VolumeBackup } from '../../fleet/state/volumes.ts'

export type VolumeVerdict = {
  readonly volume?: string
  readonly outcome?: 'failed'
  readonly reason?: string
}

const chooseBackup = ({ volumes }: Repository): VolumeBackup | undefined => {
  const series = [...(volumes.backups?.values() ?? [])]
  return series[randomInt(series.length || 1)]?.[0]
}

/** Checks every file of a cluster's volume backups, and restores a sample of one claim's newest backup. */
export const drillVolumes = async (job: VolumeJob): Promise<VolumeVerdict> => {
  const repository = repositoryOf(job.context, job.cluster.uid)
  const backup = repository && chooseBackup(repository)
  if (!repository || !backup) return {}
  const damaged = await scrubRepository(repository, job.signal)
  if (damaged > 0) {
    const reason = `the volume backups have ${pluralize(damaged, 'damaged file')}, which Drover now fetches from their copies`
    return { outcome: 'failed', reason }
  }
  const { namespace, name } = backup.claim
  try {
    const [host] = requireServers(job.context, job.cluster)
    const params = {
      claim: { namespace, name },
      snapshot: backup.snapshot,
      restic: await requireRestic(job, host),
    }
    await runStep(job, ['volume.drill', host], params)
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
