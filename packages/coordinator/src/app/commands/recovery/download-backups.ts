// `restore --download`: copies a target's newest backups of the coordinator to where a host stores its copies.
// The CLI then verifies and decrypts one on the user's machine, so this needs no recovery key.
import { dirname, join } from 'node:path'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { backupPathOf } from '@drover/protocol/backups'
import { findCoordinatorKeys } from '@drover/protocol/node'
import { saveArchive } from '../../../backups/archives/archive-files.ts'
import { findBackupsInTarget } from '../../../backups/targets/find-backups.ts'
import { type RecoveryArguments, refuseCommand } from '../arguments.ts'
import type { Terminal } from '../prompt.ts'
import type { RecoveryContext } from '../restore-coordinator.ts'
import { type Candidate, useFirstIntact, verifyBackups } from './choose-backups.ts'

/** The older ones stand in for one that needs another recovery key. */
const MAX_BACKUPS = 3

export const downloadBackups = async (
  { from, target, coordinatorKey = '' }: RecoveryArguments,
  { env, out }: Pick<RecoveryContext, 'env'> & Pick<Terminal, 'out'>,
): Promise<void> => {
  const url = from ?? refuseCommand('--download needs --from with a bucket or folder')
  const { signal } = new AbortController()
  const found = await findBackupsInTarget({ ...target, url, env }, signal, ({ path, reason }) =>
    out(`Skipping ${JSON.stringify(path)}: ${reason}.\n`),
  )
  const trusted = findCoordinatorKeys(coordinatorKey).map((key) => [key])
  let saved = 0
  const save = (backup: Candidate): Promise<unknown> =>
    saveArchive(
      dirname(join(HOST_COPY_LAYOUT.copies, backupPathOf(backup.manifest))),
      backup,
      backup.read(signal),
    )
  for (const backup of verifyBackups(found, trusted).coordinator)
    if (saved < MAX_BACKUPS && (await useFirstIntact([backup], save, out)) !== null) saved += 1
  if (saved === 0)
    refuseCommand(
      found.length === 0
        ? `${url} has no backups. Check its prefix, and that it is the target of the lost site.`
        : `${url} has no intact backup of the coordinator that this recovery key belongs to.`,
    )
}
