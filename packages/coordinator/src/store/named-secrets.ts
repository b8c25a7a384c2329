// Secrets that users provide, such as S3 credentials. Settings refer to them by name and never hold a value.
import type { Db } from './db.ts'
import { encryptSecret, readSecret, replaceSecret } from './secrets.ts'

export type NamedSecret = {
  readonly name: string
  readonly value: string
  readonly kek: Uint8Array
  readonly now: number
}

const idOf = (name: string): string => `named/${name}`

/** Stores a secret, overwriting any with the same name. Call it in a transaction. */
export const writeNamedSecret = async (db: Db, { name, value, kek, now }: NamedSecret): Promise<void> =>
  replaceSecret(db, await encryptSecret({ id: idOf(name), value: Buffer.from(value), kek, now }))

/** Throws if the secret doesn't exist. */
export const readNamedSecret = async (db: Db, name: string, kek: Uint8Array): Promise<string> =>
  Buffer.from(await readSecret(db, idOf(name), kek)).toString()

export const deleteNamedSecret = async (db: Db, name: string): Promise<void> => {
  await db.deleteFrom('secret').where('id', '=', idOf(name)).execute()
}
