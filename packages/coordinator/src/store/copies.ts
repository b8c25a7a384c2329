import type { HostId } from '@drover/protocol'
import type { CopyWord, KnownCopy } from '../core/copies/choose-copies.ts'
import type { Db } from './db.ts'

/**
 * A whole copy as it lies in its store: what it is of and since when it is there. Copies that an older
 * release stored have no UID until they are assigned.
 */
export type CopyFile = Pick<KnownCopy, 'snapshot' | 'since'> & { readonly uid?: string }

/** A copy of a deleted cluster whose name another cluster has taken since. */
export type EarlierCopy = KnownCopy & { readonly uid: string }

/** What a copy is known by in memory. */
export const copyKey = (cluster: string, name: string): string => `${cluster}/${name}`

/** A copy by its place. */
export type CopyPlace = { readonly cluster: string; readonly name: string }

/** Stores who brought a copy; the file itself is there already. */
export const writeCopy = async (db: Db, { snapshot, from, word }: KnownCopy): Promise<void> => {
  const { cluster, name, sha256 } = snapshot
  const columns = { sha256, host_id: from, word }
  await db
    .insertInto('copy')
    .values({ cluster, name, ...columns })
    .onConflict((on) => on.columns(['cluster', 'name']).doUpdateSet(columns))
    .execute()
}

/** Forgets a copy that is gone. */
export const deleteCopy = async (db: Db, { cluster, name }: CopyPlace): Promise<void> => {
  await db.deleteFrom('copy').where('cluster', '=', cluster).where('name', '=', name).execute()
}

/** Forgets the origin of an earlier cluster's copy, unless the row is already of another snapshot. */
export const deleteEarlierCopy = async (db: Db, { snapshot }: EarlierCopy): Promise<void> => {
  const { cluster, name, sha256 } = snapshot
  await db
    .deleteFrom('copy')
    .where('cluster', '=', cluster)
    .where('name', '=', name)
    .where('sha256', '=', sha256)
    .execute()
}

/**
 * The copies of these files, each with its origin; of one that nobody stored only its name says whether it
 * was asked for.
 */
export const readCopies = async (
  db: Db,
  files: readonly CopyFile[],
): Promise<readonly (KnownCopy & CopyFile)[]> => {
  const rows = await db.selectFrom('copy').selectAll().execute()
  const origins = new Map(
    rows.map(({ cluster, name, sha256, host_id, word }) => [
      `${copyKey(cluster, name)} ${sha256}`,
      { from: host_id as HostId | null, word },
    ]),
  )
  return files.map((file) => {
    const { cluster, name, sha256 } = file.snapshot
    const word: CopyWord = name.startsWith('manual-') ? 'asked' : 'alone'
    return {
      ...file,
      ...(origins.get(`${copyKey(cluster, name)} ${sha256}`) ?? { from: null, word }),
    }
  })
}
