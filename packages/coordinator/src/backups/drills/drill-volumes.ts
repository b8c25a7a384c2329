import { randomInt } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { inspectingServersOf } from '../../hosts/queries/inspect-cluster.ts'
import { tryEachServer } from '../../hosts/queries/try-each-server.ts'
import type { HostRow } from '../../store/hosts.ts'
import { checkRepository } from '../volumes/check-repository.ts'
import { repositoryOf } from '../volumes/open-repository.ts'
import { type Repository, scrubRepository } from '../volumes/repository-files.ts'
import { requireRestic, runStep, type VolumeJob, watchJob } from '../volumes/run-step.ts'
import { queueWork, type VolumeBackup } from '../volumes/volume-state.ts'

/** Without an outcome, the volume backups have passed, or there are none. */
export type VolumeVerdict = {
  readonly volume?: string
  readonly outcome?: 'failed' | 'skipped'
  readonly reason?: string
}

/** Checks a cluster's volume backups, and restores a sample of one claim's newest backup. */
export const drillVolumes = async (job: VolumeJob): Promise<VolumeVerdict> => {
  const repository = repositoryOf(job.context, job.cluster.uid)
  if (repository === null) return {}
  const { isFetching, backups } = repository.volumes
  if (isFetching) return unchecked('they are still being fetched from their copies')
  if (backups === null) return unchecked("their list hasn't been read yet")
  if (backups.size === 0) return {}
  try {
    const damage = await findDamage(job, repository)
    if (damage !== null)
      return {
        outcome: 'failed',
        reason: `the volume backups ${damage}, which Drover now fetches from their copies`,
      }
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    return unchecked(error.message)
  }
  return queueWork(repository.volumes, 'other', () => restoreSample(job, repository))
}

const unchecked = (why: string): VolumeVerdict => ({
  outcome: 'skipped',
  reason: `the volume backups weren't checked: ${why}`,
})

/** Returns what is wrong with the repository's files or its structure, or null. */
const findDamage = async (job: VolumeJob, repository: Repository): Promise<string | null> => {
  const damaged = await scrubRepository(repository, job)
  if (damaged > 0) return `have ${pluralize(damaged, 'damaged file')}`
  const isIntact = await queueWork(repository.volumes, 'check', () =>
    watchJob(job, 'restic check on the coordinator', (watched) => checkRepository(watched, repository)),
  )
  return isIntact ? null : 'lack files'
}

const restoreSample = async (job: VolumeJob, repository: Repository): Promise<VolumeVerdict> => {
  const backup = chooseBackup(repository)
  if (backup === undefined) return { outcome: 'failed', reason: 'no volume backup is complete' }
  const verdicts = await tryEachServer(
    inspectingServersOf(job.context, job.cluster),
    (host) => restoreOn(job, host, backup),
    ({ outcome }) => outcome !== 'skipped',
  )
  return verdicts.at(-1) ?? untested(backup, 'no server is connected')
}

const chooseBackup = ({ volumes }: Repository): VolumeBackup | undefined => {
  const newest = [...(volumes.backups?.values() ?? [])].flatMap(
    (history) => history.find(({ snapshot }) => !volumes.incomplete.has(snapshot)) ?? [],
  )
  return newest[randomInt(newest.length || 1)]
}

const restoreOn = async (job: VolumeJob, host: HostRow, backup: VolumeBackup): Promise<VolumeVerdict> => {
  const { namespace, name } = backup.claim
  const claim = claimNameOf(backup.claim)
  try {
    const params = {
      claim: { namespace, name },
      snapshot: backup.snapshot,
      restic: await requireRestic(job, host),
    }
    await watchJob(job, `its restore on ${host.name}`, (watched) =>
      runStep(watched, ['volume.drill', host], params),
    )
    return { volume: claim }
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    // Any other error says nothing about the backup.
    return error.code === 'volume.damaged'
      ? { outcome: 'failed', reason: `the backup of ${claim} wasn't restored: ${error.message}` }
      : untested(backup, error.message)
  }
}

const untested = ({ claim }: VolumeBackup, why: string): VolumeVerdict => ({
  outcome: 'skipped',
  reason: `the backup of ${claimNameOf(claim)} wasn't tested: ${why}`,
})
