import { encryptAtRest, decryptAtRest } from '@drover/protocol/node'
import { DroverError } from '@drover/protocol'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

/** A stored secret, encrypted with the key-encryption key. */
export type SecretRow = Schema['secret']

/** Encrypts a secret with the key-encryption key, bound to its id. `now` is in milliseconds. */
export const encryptSecret = async (secret: {
  readonly id: string
  readonly value: Uint8Array
  readonly kek: Uint8Array
  readonly now: number
}): Promise<SecretRow> => {
  const boxed = Buffer.from(await encryptAtRest(secret.value, secret.id, secret.kek))
  return { id: secret.id, boxed, created_at: secret.now }
}

/** Inserts a secret, unless one with its id already exists. */
export const writeSecret = async (db: Db, row: SecretRow): Promise<void> => {
  await db
    .insertInto('secret')
    .values(row)
    .onConflict((on) => on.column('id').doNothing())
    .execute()
}

/** Stores a secret, overwriting any with the same id. */
export const replaceSecret = async (db: Db, row: SecretRow): Promise<void> => {
  await db.deleteFrom('secret').where('id', '=', row.id).execute()
  await writeSecret(db, row)
}

export const hasSecret = async (db: Db, id: string): Promise<boolean> =>
  (await db.selectFrom('secret').select('id').where('id', '=', id).executeTakeFirst()) !== undefined

/** Reads and decrypts a secret. Throws if it doesn't exist or was encrypted with another key-encryption key. */
export const readSecret = async (db: Db, id: string, kek: Uint8Array): Promise<Uint8Array> => {
  const row = await db.selectFrom('secret').select('boxed').where('id', '=', id).executeTakeFirst()
  const opened = row === undefined ? null : await decryptAtRest(new Uint8Array(row.boxed), id, kek)
  if (opened === null) throw new DroverError('step.secret', `the coordinator can't decrypt its secret ${id}`)
  return opened
}

/** The stored id of a cluster's secret. */
export const secretId = (cluster: string, name: string): string => `cluster/${cluster}/${name}`

/**
 * The name of the cluster-wide key that encrypted backups before each backup had its own key. The key is kept
 * as long as such backups may exist.
 */
export const LEGACY_BACKUP_KEY_NAME = 'snapshot-key'

export const readSecretIds = async (db: Db): Promise<string[]> =>
  (await db.selectFrom('secret').select('id').orderBy('id').execute()).map((row) => row.id)
