// The named secrets of clusters. Each revision is a row of the secret table, among the cluster's other
// secrets, so it is deleted with the cluster.
import type { HostId, ResolvedConfig, Time } from '@drover/protocol'
import { sql } from 'kysely'
import type { Db } from './db.ts'
import { secretId, type SecretRow, writeSecret } from './secrets.ts'
import { transact } from './transact.ts'
import { type Setting, writeSetting } from './settings.ts'

export type SecretRevision = { readonly cluster: string; readonly name: string; readonly revision: number }

/** `bytes` is the size of the value. */
export type StoredSecret = SecretRevision & { readonly setAt: Time; readonly bytes: number }

const ID = /^cluster\/([^/]+)\/named\/([^/]+)\/(\d+)$/
/** What encryption adds to a value besides its id: the nonce, the tag, and the id's length. */
const OVERHEAD_BYTES = 44

export const clusterSecretId = ({ cluster, name, revision }: SecretRevision): string =>
  secretId(cluster, `named/${name}/${String(revision)}`)

/** An adopted host whose value differed from the first one has its own, for as long as that revision lasts. */
export const hostSecretId = ({ cluster, name, revision }: SecretRevision, host: HostId | ''): string =>
  secretId(cluster, `of-host/${name}:${String(revision)}:${host}`)

export const readHostSecretIds = async (db: Db, revision: SecretRevision): Promise<readonly string[]> => {
  const prefix = hostSecretId(revision, '')
  const rows = await db.selectFrom('secret').select('id').where('id', 'like', `${prefix}%`).execute()
  // `like` takes an underscore in a name for any character.
  return rows.map(({ id }) => id).filter((id) => id.startsWith(prefix))
}

/** Lists the stored revisions of one cluster's secrets, or of all, with the newest revision first. */
export const readClusterSecrets = async (db: Db, only?: string): Promise<readonly StoredSecret[]> => {
  const rows = await db
    .selectFrom('secret')
    .select(['id', 'created_at', sql<number>`length(boxed)`.as('size')])
    .where('id', 'like', secretId(only ?? '%', 'named/%'))
    .orderBy('id')
    .execute()
  return rows
    .map(({ id, created_at: setAt, size }) => {
      const [, cluster = '', name = '', revision] = ID.exec(id) ?? []
      return { cluster, name, revision: Number(revision), setAt, bytes: size - id.length - OVERHEAD_BYTES }
    })
    .toSorted((a, b) => b.revision - a.revision)
}

const SHARED_PREFIX = 'template:'

/** A template's secrets are stored like those of a cluster, under a name that no cluster can have. */
export const sharedSecretOwner = (template: string): string => `${SHARED_PREFIX}${template}`

export const templateOfOwner = (owner: string): string | null =>
  owner.startsWith(SHARED_PREFIX) ? owner.slice(SHARED_PREFIX.length) : null

/** Lists a cluster's own secrets, newest first, and then the shared ones that its template has given it. */
export const readAvailableSecrets = async (
  db: Db,
  cluster: string,
  { template }: Pick<ResolvedConfig, 'template'>,
): Promise<readonly StoredSecret[]> => {
  const own = await readClusterSecrets(db, cluster)
  if (template === undefined) return own
  const shared = await readClusterSecrets(db, sharedSecretOwner(template.name))
  return [...own, ...shared.filter(({ name, revision }) => template.secrets[name] === revision)]
}

export const deleteClusterSecrets = async (db: Db, revisions: readonly SecretRevision[]): Promise<void> => {
  const ids = revisions.map(clusterSecretId)
  for (const revision of revisions) ids.push(...(await readHostSecretIds(db, revision)))
  if (ids.length > 0) await db.deleteFrom('secret').where('id', 'in', ids).execute()
}

/** Stores a new revision and deletes earlier ones, in one transaction. */
export const replaceClusterSecrets = (
  db: Db,
  earlier: readonly SecretRevision[],
  { row, settings }: { readonly row: SecretRow; readonly settings: readonly Setting[] },
): Promise<void> =>
  transact(db, async (trx) => {
    await deleteClusterSecrets(trx, earlier)
    await writeSecret(trx, row)
    for (const setting of settings) await writeSetting(trx, setting)
  })
