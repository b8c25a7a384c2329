import { type BackupTarget, type S3Credentials, S3CredentialsSchema } from '@drover/protocol/backups'
import type { Db } from '../db.ts'
import { deleteNamedSecret, readNamedSecret, writeNamedSecret } from '../named-secrets.ts'
import { readSetting, writeSetting } from '../settings.ts'
import { transact } from '../transact.ts'

const secretNameOf = (target: string): string => `backup-target/${target}`

/** Reads all backup targets, sorted by name. */
export const readBackupTargets = async (db: Db): Promise<readonly BackupTarget[]> =>
  (await readSetting(db, 'backup-targets')) ?? []

const readOtherTargets = async (db: Db, name: string): Promise<readonly BackupTarget[]> =>
  (await readBackupTargets(db)).filter((target) => target.name !== name)

/** Adds or replaces a target. Without credentials, any that are stored stay. */
export const writeBackupTarget = (
  db: Db,
  target: BackupTarget,
  { credentials, kek }: { readonly credentials: S3Credentials | undefined; readonly kek: Uint8Array },
): Promise<void> =>
  transact(db, async (trx) => {
    const all = [...(await readOtherTargets(trx, target.name)), target]
    await writeSetting(trx, {
      key: 'backup-targets',
      value: all.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    })
    if (credentials === undefined) return
    const name = secretNameOf(target.name)
    const value = JSON.stringify(credentials)
    await writeNamedSecret(trx, { name, value, kek, now: target.updatedAt })
  })

export const readTargetCredentials = async (db: Db, name: string, kek: Uint8Array): Promise<S3Credentials> =>
  S3CredentialsSchema.parse(JSON.parse(await readNamedSecret(db, secretNameOf(name), kek)))

export const deleteBackupTarget = (db: Db, name: string): Promise<void> =>
  transact(db, async (trx) => {
    await writeSetting(trx, { key: 'backup-targets', value: await readOtherTargets(trx, name) })
    await deleteNamedSecret(trx, secretNameOf(name))
  })
