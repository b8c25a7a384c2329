import type { Artifact } from '@drover/protocol'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import { readSetting, writeSetting } from './settings.ts'

/** All artifacts in the cache, newest first. */
export const readArtifacts = async (db: Db): Promise<Artifact[]> =>
  (
    await db
      .selectFrom('artifact')
      .selectAll()
      .orderBy('added_at', 'desc')
      .orderBy(insertionOrder('artifact'))
      .execute()
  ).map(({ added_at, imported_by: by, ...row }) => ({
    ...row,
    addedAt: added_at,
    ...(by === null ? {} : { importedBy: by }),
  }))

/** Deletes an artifact's row. Returns false if there was none. */
export const deleteArtifact = async (db: Db, sha256: string): Promise<boolean> =>
  (await db.deleteFrom('artifact').where('sha256', '=', sha256).executeTakeFirst()).numDeletedRows === 1n

/** Records an artifact whose file is in the cache folder. */
export const writeArtifact = async (db: Db, artifact: Artifact): Promise<void> => {
  const { addedAt, importedBy = null, ...row } = artifact
  const columns = { ...row, added_at: addedAt, imported_by: importedBy }
  await db
    .insertInto('artifact')
    .values(columns)
    .onConflict((on) => on.column('sha256').doUpdateSet(columns))
    .execute()
}

/** Reads the hashes of the k3s binaries that an admin has approved by importing them. */
export const readApprovedBinaries = async (db: Db): Promise<readonly string[]> =>
  (await readSetting(db, 'approved-binaries')) ?? []

/** Call it while holding the lock. */
export const setBinaryApproved = async (db: Db, sha256: string, isApproved: boolean): Promise<void> => {
  const before = await readApprovedBinaries(db)
  if (before.includes(sha256) === isApproved) return
  const value = isApproved ? [...before, sha256] : before.filter((one) => one !== sha256)
  await writeSetting(db, { key: 'approved-binaries', value })
}
