import { createMessage, type Finding } from '@drover/protocol'
import { finding } from '../finding.ts'
import type { BackupRecord } from '../../volumes/backup-record.ts'
import { consistentBackupBefore } from '../../volumes/consistency.ts'
import { ageWhenShown } from '../ages.ts'

type Restored = {
  readonly cluster: string
  readonly claim: string
  readonly backup: BackupRecord
  /** The claim's complete backups, newest first. */
  readonly backups: readonly BackupRecord[]
}

/** Offers the consistent backup before an inconsistent one, and names the folders that a backup lacks. */
export const findBackupLimits = ({ cluster, claim, backup, backups }: Restored): readonly Finding[] => {
  const consistent = consistentBackupBefore(backup, backups)
  const folders = backup.omit?.folders.join(', ') ?? ''
  const offers = (consistent === undefined ? [] : [consistent]).map(({ snapshot, at }) =>
    createMessage('finding.volume-restore-consistent', {
      cluster,
      claim,
      backup: snapshot.slice(0, 8),
      age: ageWhenShown(at),
    }),
  )
  return [
    ...offers.map((message) => finding('asks', message)),
    ...(folders === ''
      ? []
      : [finding('note', createMessage('finding.volume-restore-without', { claim, folders }))]),
  ]
}
