import { readCopiesFingerprint } from '../../host/read/backup-copies.ts'
import type { FactReader } from './reader.ts'

/** A fault in the folder of copies mustn't keep the host from reporting its other facts. */
export const readBackupCopies: FactReader<'backupCopies'> = (host) =>
  readCopiesFingerprint(host).catch(() => 'unreadable')
