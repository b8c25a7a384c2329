import { REPOSITORY_FILE_TYPES } from '@drover/protocol/volumes'
import { RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import { spendOnPrune } from './disk-budgets.ts'
import { updateRepository } from './open-repository.ts'
import { runOwnRestic } from './own-restic.ts'
import { allBackupsIn } from './records.ts'
import { deleteFiles, listNames, type Repository, rewriteRepository } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'

/** Frees the data that no backup needs, including what failed backups have left. */
export const pruneRepository = async (job: VolumeJob, repository: Repository): Promise<void> => {
  const { context } = job
  const writtenBytes = await rewriteRepository(repository, REPOSITORY_FILE_TYPES, async () => {
    const recorded = new Set(allBackupsIn(repository).map(({ snapshot }) => `snapshots/${snapshot}`))
    const snapshots = [...(await listNames(repository, 'snapshots'))]
    await deleteFiles(
      repository,
      snapshots.filter((file) => !recorded.has(file)),
    )
    const spareBytes = (await context.freeBytes(repository.folder)) - RESERVED_DISK_BYTES
    const room = Math.max(0, Math.floor(spareBytes / 4))
    repository.volumes.additions += 1
    await runOwnRestic(job, repository, { args: ['prune', '--max-repack-size', String(room)] })
  })
  await spendOnPrune(job, repository, writtenBytes)
  await updateRepository(
    context,
    repository.uid,
    (stored) => stored && { ...stored, prunedAt: context.now() },
  )
}
