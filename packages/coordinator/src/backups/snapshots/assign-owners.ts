import type { Snapshot, Time } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { type ClusterIdentity, readClusterIdentities } from '../../store/cluster-identities.ts'
import { type ClusterRow, readClusters } from '../../store/clusters.ts'
import type { BackupFile } from '../../store/backups/backups.ts'
import { readServerTokens } from './write-backup.ts'

type AssignContext = Pick<Context, 'db' | 'keys' | 'log' | 'backups'>

/** The clusters that have used one name: the existing one, if any, and the deleted ones, oldest first. */
type SameNameClusters = {
  readonly name: string
  readonly present: ClusterRow | undefined
  readonly deleted: readonly ClusterIdentity[]
}

/**
 * Returns the UID of the deleted cluster that existed at a given time, or a placeholder if the database knows
 * none.
 */
const deletedOwner = ({ name, deleted }: SameNameClusters, at: Time): string =>
  (deleted.find(({ deletedAt }) => at <= (deletedAt ?? 0)) ?? deleted.at(-1))?.uid ?? `${name}.deleted`

/**
 * Returns a function that finds the owner of a backup that has no cluster UID. The current cluster owns all
 * backups made with one of its server tokens; this is checked first, because snapshot dates depend on a
 * host's clock. Other backups belong to the cluster that existed when their token was first used in a
 * snapshot.
 */
const ownerAmong = (
  all: SameNameClusters,
  tokens: ReadonlyMap<string, unknown>,
  files: readonly BackupFile[],
) => {
  const { present } = all
  const byToken = Map.groupBy(files, ({ snapshot }) => snapshot.token)
  return ({ token }: Snapshot): string => {
    const firstUse = Math.min(...(byToken.get(token) ?? []).map(({ snapshot }) => snapshot.at))
    const isPresent = present !== undefined && (tokens.has(token) || firstUse >= present.createdAt)
    return isPresent ? present.uid : deletedOwner(all, firstUse)
  }
}

const assignUnowned = async (
  context: AssignContext,
  all: SameNameClusters,
  files: readonly BackupFile[],
): Promise<void> => {
  const { name, present } = all
  const ownerOf = ownerAmong(all, await readServerTokens(context, name), files)
  const unowned = files.filter(({ uid }) => uid === undefined)
  const copies = unowned.map(({ snapshot }) => ({ ...snapshot, uid: ownerOf(snapshot) }))
  const uid = present?.uid ?? deletedOwner(all, Infinity)
  await context.backups.assign({ cluster: name, uid }, copies)
  for (const other of new Set(copies.map((copy) => copy.uid).filter((one) => one !== uid)))
    context.log.warn(
      { cluster: name },
      `moved the backups of an earlier cluster called ${name} to ${context.backups.locationOf(name, other)}`,
    )
}

/**
 * Assigns backups that older releases stored by cluster name to the UID of their cluster. It runs at every
 * startup and uses only stored data, so an interrupted run finishes with the same result.
 */
export const assignBackupOwners = async (context: AssignContext): Promise<void> => {
  const clusters = await readClusters(context.db)
  const identities = await readClusterIdentities(context.db)
  for (const [name, files] of Map.groupBy(await context.backups.list(), ({ snapshot }) => snapshot.cluster)) {
    const present = clusters.find((cluster) => cluster.name === name)
    const deleted = identities.filter((one) => one.name === name && one.uid !== present?.uid)
    if (files.some(({ uid }) => uid === undefined))
      await assignUnowned(context, { name, present, deleted }, files)
  }
}
