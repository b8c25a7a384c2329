import { DroverError, STEPS } from '@drover/protocol'
import { databaseOf } from '../../host/read/database-files.ts'
import { findOutsideDatabase } from '../../host/read/outside-database.ts'
import type { StepModule } from '../shared/step.ts'
import {
  type BackupJob,
  findVolumes,
  type SourceVolume,
  type StoredBackup,
  storeDump,
  storeFiles,
} from './backup-source.ts'
import { backUpConsistently } from './consistent-backup.ts'
import { removeShadowCopy } from './shadow-copy.ts'

/** For a stopped workload, or one whose spec accepts live copies. */
const backUpUnwatched = async (job: BackupJob, volumes: readonly SourceVolume[]) => {
  const stored: StoredBackup[] = []
  for (const volume of volumes) {
    await removeShadowCopy(job.host, volume)
    const database = await job.host.files.search(volume.path, databaseOf)
    stored.push({ ...(await storeFiles(job, volume)), database })
  }
  const [first, ...others] = stored
  return { ...first, ...(job.context.params.set && { others }) }
}

const backUpWatched = async (job: BackupJob, volumes: readonly SourceVolume[]) => {
  const { set } = job.context.params
  const { stored, rewritten, ...paused } = await backUpConsistently(job, volumes)
  const [first, ...others] = stored
  if (set === undefined) return { ...first, ...paused }
  const folders = volumes.map(({ path }) => path)
  const outsideDatabase = stored.every(({ database }) => database === null)
    ? await findOutsideDatabase(job.host, set.pods, folders)
    : undefined
  return { ...first, ...paused, others, rewritten, ...(outsideDatabase && { outsideDatabase }) }
}

export const volumeBackupStep: StepModule<'volume.backup'> = {
  check: async () => ({ is: 'needed', message: 'every order makes a backup' }),
  apply: async (host, context) => {
    const job = { host, context }
    const { source, pass, pause, set } = context.params
    if ('command' in source) return storeDump(job, source)
    const volumes = await findVolumes(job)
    if (pass !== undefined && volumes[0] !== undefined) return storeFiles(job, volumes[0])
    return (pause !== undefined || set?.watches === true ? backUpWatched : backUpUnwatched)(job, volumes)
  },
  verify: async (_host, _context, receipt) => {
    const { data } = STEPS['volume.backup'].result.safeParse(receipt)
    if (data === undefined) throw new DroverError('volume.failed', 'restic reported no snapshot')
    return data
  },
  undo: 'nothing-to-undo',
}
