import { boxAtRest, openAtRest } from '@drover/protocol/node'
import { DroverError } from '@drover/protocol'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'

/** A secret as it is stored: nobody opens it without the KEK. */
export type SecretRow = Schema['secret']

/** Closes a secret under the KEK, bound to its id; `now` in ms. */
export const boxSecret = async (secret: {
  readonly id: string
  readonly value: Uint8Array
  readonly kek: Uint8Array
  readonly now: number
}): Promise<SecretRow> => {
  const boxed = Buffer.from(await boxAtRest(secret.value, secret.id, secret.kek))
  return { id: secret.id, boxed, created_at: secret.now }
}

/** Stores a secret; one of its id that is there already stays. */
export const writeSecret = async (db: Db, row: SecretRow): Promise<void> => {
  await db
    .insertInto('secret')
    .values(row)
    .onConflict((on) => on.column('id').doNothing())
    .execute()
}

/** Stores a secret, also in place of one with its id. */
export const replaceSecret = async (db: Db, row: SecretRow): Promise<void> => {
  await db.deleteFrom('secret').where('id', '=', row.id).execute()
  await writeSecret(db, row)
}

/** Whether there is a secret of this id. */
export const hasSecret = async (db: Db, id: string): Promise<boolean> =>
  (await db.selectFrom('secret').select('id').where('id', '=', id).executeTakeFirst()) !== undefined

/** The secret of this id; throws where there is none or where the KEK is not the one it was stored under. */
export const readSecret = async (db: Db, id: string, kek: Uint8Array): Promise<Uint8Array> => {
  const row = await db.selectFrom('secret').select('boxed').where('id', '=', id).executeTakeFirst()
  const opened = row === undefined ? null : await openAtRest(new Uint8Array(row.boxed), id, kek)
  if (opened === null) throw new DroverError('step.secret', `the coordinator can't decrypt its secret ${id}`)
  return opened
}

/** The stored id of a cluster's secret. */
export const secretId = (cluster: string, name: string): string => `cluster/${cluster}/${name}`

/**
 * The name of the key that opens all copies from before each had its own; it stays as long as they may be
 * there.
 */
export const SNAPSHOT_KEY = 'snapshot-key'

/** Ids of all secrets. */
export const readSecretIds = async (db: Db): Promise<string[]> =>
  (await db.selectFrom('secret').select('id').execute()).map((row) => row.id)
