import type { Snapshot, Time } from '@drover/protocol'
import { tokenPrint } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { type ClusterIdentity, readIdentities } from '../store/cluster-identities.ts'
import { type ClusterRow, readClusters } from '../store/clusters.ts'
import type { CopyFile } from '../store/copies.ts'
import { readSecret, readSecretIds, secretId } from '../store/secrets.ts'

type Assigning = Pick<Context, 'db' | 'keys' | 'log' | 'copies'>

/** The clusters that have used one name: the existing one, if any, and the deleted ones, oldest first. */
type Namesakes = {
  readonly name: string
  readonly present: ClusterRow | undefined
  readonly deleted: readonly ClusterIdentity[]
}

/** Returns the fingerprints of all server tokens that a cluster has had. */
const readPrints = async ({ db, keys }: Assigning, cluster: string): Promise<ReadonlySet<string>> => {
  const ids = (await readSecretIds(db)).filter((id) => id.startsWith(secretId(cluster, 'server-token')))
  return new Set(await Promise.all(ids.map(async (id) => tokenPrint(await readSecret(db, id, keys.kek)))))
}

/**
 * Returns the UID of the deleted cluster that existed at a given time, or a placeholder if the database knows
 * none.
 */
const deletedOwner = ({ name, deleted }: Namesakes, at: Time): string =>
  (deleted.find(({ deletedAt }) => at <= (deletedAt ?? 0)) ?? deleted.at(-1))?.uid ?? `${name}.deleted`

/**
 * Finds the owner of a backup without a UID. The token takes precedence, because a snapshot's date comes from
 * a host's clock. A token that isn't the current cluster's belongs to the cluster that existed when it was
 * first used.
 */
const ownerAmong = (all: Namesakes, prints: ReadonlySet<string>, files: readonly CopyFile[]) => {
  const { present } = all
  const byToken = Map.groupBy(files, ({ snapshot }) => snapshot.token)
  return ({ token }: Snapshot): string => {
    const firstUse = Math.min(...(byToken.get(token) ?? []).map(({ snapshot }) => snapshot.at))
    const isPresent = present !== undefined && (prints.has(token) || firstUse >= present.createdAt)
    return isPresent ? present.uid : deletedOwner(all, firstUse)
  }
}

const assignUnowned = async (
  context: Assigning,
  all: Namesakes,
  files: readonly CopyFile[],
): Promise<void> => {
  const { name, present } = all
  const ownerOf = ownerAmong(all, await readPrints(context, name), files)
  const unowned = files.filter(({ uid }) => uid === undefined)
  const copies = unowned.map(({ snapshot }) => ({ ...snapshot, uid: ownerOf(snapshot) }))
  const uid = present?.uid ?? deletedOwner(all, Infinity)
  await context.copies.assign({ cluster: name, uid }, copies)
  for (const other of new Set(copies.map((copy) => copy.uid).filter((one) => one !== uid)))
    context.log.warn(
      { cluster: name },
      `moved the backups of an earlier cluster called ${name} to ${context.copies.placeOf(name, other)}; to use them with release 0.1.0, move them back`,
    )
}

/**
 * After a rollback, an older release stores backups by name again, also in a folder that has an owner. If it
 * has recreated the cluster meanwhile, the next upgrade finds them by their token.
 */
const assignAfterRollback = async (
  context: Assigning,
  cluster: ClusterRow,
  files: readonly CopyFile[],
): Promise<void> => {
  const { name, uid, createdAt } = cluster
  const isMigrated = uid === `${name}.${String(createdAt)}`
  const others = files.filter((file) => file.uid !== uid && file.snapshot.at >= createdAt)
  if (!isMigrated || others.length === 0) return
  const prints = await readPrints(context, name)
  const own = others.filter(({ snapshot }) => prints.has(snapshot.token))
  if (own.length === 0) return
  await context.copies.assign(
    { cluster: name, uid },
    own.map(({ snapshot }) => ({ ...snapshot, uid })),
  )
}

/**
 * Assigns backups that older releases stored by cluster name to the UID of their cluster. It runs at every
 * startup and uses only stored data, so an interrupted run finishes with the same result.
 */
export const assignCopies = async (context: Assigning): Promise<void> => {
  const [clusters, identities] = [await readClusters(context.db), await readIdentities(context.db)]
  for (const [name, files] of Map.groupBy(await context.copies.list(), ({ snapshot }) => snapshot.cluster)) {
    const present = clusters.find((cluster) => cluster.name === name)
    const deleted = identities.filter((one) => one.name === name && one.uid !== present?.uid)
    if (files.some(({ uid }) => uid === undefined))
      await assignUnowned(context, { name, present, deleted }, files)
    else if (present !== undefined) await assignAfterRollback(context, present, files)
  }
}
