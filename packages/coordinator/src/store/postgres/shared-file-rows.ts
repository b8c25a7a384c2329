import { type Kysely, sql } from 'kysely'
import type { Db } from '../db.ts'
import { transact } from '../transact.ts'
import type { SharedSchema } from './shared-files.ts'

export type SharedFileRow = SharedSchema['shared_file']
export type NewSharedFile = Omit<SharedFileRow, 'revision'>

export const sharedTables = (db: Db): Kysely<SharedSchema> => db as unknown as Kysely<SharedSchema>

/** The database's clock in ms, which all coordinators can compare. */
export const DATABASE_NOW = sql<number>`(extract(epoch from clock_timestamp()) * 1000)::bigint`

/** Lists the changes after a revision of the files in some folders, oldest first. */
export const readSharedFileChanges = (
  db: Db,
  { folders, after, limit }: { folders: readonly string[]; after: number; limit: number },
): Promise<SharedFileRow[]> =>
  sharedTables(db)
    .selectFrom('shared_file')
    .selectAll()
    .where('revision', '>', after)
    .where(sql`split_part(path, '/', 1)`, 'in', folders)
    .orderBy('revision')
    .limit(limit)
    .execute()

/** Reads files that fit in a single chunk, all as of the same moment. `data` is null for a deleted file. */
export const readSmallSharedFiles = (
  db: Db,
  paths: readonly string[],
): Promise<(SharedFileRow & { data: Buffer | null })[]> =>
  sharedTables(db)
    .selectFrom('shared_file')
    .leftJoin('shared_chunk', 'shared_chunk.content', 'shared_file.content')
    .selectAll('shared_file')
    .select('data')
    .where('path', 'in', paths)
    .execute()

export const readSharedChunk = async (db: Db, content: string, seq: number): Promise<Buffer | null> =>
  (
    await sharedTables(db)
      .selectFrom('shared_chunk')
      .select('data')
      .where('content', '=', content)
      .where('seq', '=', seq)
      .executeTakeFirst()
  )?.data ?? null

export const writeSharedChunk = async (db: Db, chunk: SharedSchema['shared_chunk']): Promise<void> => {
  await sharedTables(db).insertInto('shared_chunk').values(chunk).execute()
}

/** Makes a file's chunks visible, or records its deletion. Returns its new revision. */
export const writeSharedFile = async (db: Db, file: NewSharedFile): Promise<number> => {
  const revision = sql<number>`greatest((select max(revision) + 1 from shared_file), ${DATABASE_NOW})`
  const written = await sharedTables(db)
    .insertInto('shared_file')
    .values({ ...file, revision })
    .onConflict((on) => on.column('path').doUpdateSet({ ...file, revision }))
    .returning('revision')
    .executeTakeFirstOrThrow()
  return written.revision
}

/** Replaces files that fit in a single chunk, in one transaction. Returns their revisions by path. */
export const writeSmallSharedFiles = (
  db: Db,
  files: readonly (NewSharedFile & { readonly data: Buffer | null })[],
): Promise<Record<string, number>> =>
  transact(db, async (trx) => {
    // A standby that freezes here mustn't hold up the active coordinator.
    await sql`set local idle_in_transaction_session_timeout = '3s'`.execute(trx)
    const revisions: Record<string, number> = {}
    for (const { data, ...file } of files) {
      const before = sharedTables(trx)
        .selectFrom('shared_file')
        .select('content')
        .where('path', '=', file.path)
      await sharedTables(trx).deleteFrom('shared_chunk').where('content', 'in', before).execute()
      if (data !== null && file.content !== null)
        await writeSharedChunk(trx, { content: file.content, seq: 0, data })
      revisions[file.path] = await writeSharedFile(trx, file)
    }
    return revisions
  })

/** Lists the contents that belong to no file: replaced, deleted, or not completely written. */
export const readUnusedContents = async (db: Db): Promise<string[]> => {
  const { rows } = await sql<{ content: string }>`
    select content from shared_chunk c
    where seq = 0 and not exists (select from shared_file f where f.content = c.content)`.execute(db)
  return rows.map(({ content }) => content)
}

const DELETE_BATCH = 32

/**
 * Deletes a content's chunks in small batches. Chunk 0 is deleted last, so that `readUnusedContents` still
 * finds the remaining chunks after an interruption.
 */
export const deleteSharedContent = async (db: Db, content: string): Promise<void> => {
  const batch = sql`
    delete from shared_chunk where content = ${content} and seq in
    (select seq from shared_chunk where content = ${content} order by seq desc limit ${DELETE_BATCH})`
  while (Number((await batch.execute(db)).numAffectedRows) === DELETE_BATCH);
}

export const deleteAllSharedFiles = async (db: Db): Promise<void> => {
  await sql`truncate shared_file, shared_chunk, coordinator`.execute(db)
}

/**
 * Removes the records of files that were deleted more than `maxAgeMs` ago. A standby that was offline for
 * longer keeps those files until it takes over.
 */
export const pruneSharedDeletions = async (db: Db, maxAgeMs: number): Promise<void> => {
  await sharedTables(db)
    .deleteFrom('shared_file')
    .where('content', 'is', null)
    .where('path', 'not like', 'keys/%')
    .where('revision', '<', sql<number>`${DATABASE_NOW} - ${maxAgeMs}`)
    .execute()
}
