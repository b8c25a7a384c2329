import type { RecoveryKeyResponse } from '@drover/protocol/backups'
import type { Db } from '../db.ts'
import { readSetting } from '../settings.ts'

/** Reads the public halves of the recovery keys, oldest first. The secret halves are never stored. */
export const readRecoveryKeys = async (db: Db): Promise<readonly RecoveryKeyResponse[]> =>
  (await readSetting(db, 'recovery-keys')) ?? []

/** Reads the age recipients that new backups are encrypted to. */
export const readRecipients = async (db: Db): Promise<readonly string[]> =>
  (await readRecoveryKeys(db)).map(({ recipient }) => recipient)
