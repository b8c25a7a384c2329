// A snapshot counts as a backup once the coordinator has written a record of it into the repository. The
// records are the list of backups, so a restored database can't disagree with the files.
import { createCipheriv, createDecipheriv, hash, randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { claimNameOf } from '@drover/protocol/volumes'
import { newestFirst } from '../../core/volumes/history.ts'
import type { Context } from '../../fleet/context.ts'
import { markDamaged, type VolumeBackup } from './volume-state.ts'
import { recordKeyOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { addFile, deleteFiles, listFiles, pathIn, readDeleted, type Repository } from './repository-files.ts'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

export const allBackupsIn = ({ volumes }: Pick<Repository, 'volumes'>): readonly VolumeBackup[] =>
  [...(volumes.backups?.values() ?? [])].flat()

const setBackups = ({ volumes }: Repository, backups: readonly VolumeBackup[]): void => {
  volumes.backups = Map.groupBy(newestFirst(backups), ({ claim }) => claimNameOf(claim))
}

/**
 * Adds records to the list of backups. Accepting a backup's size writes a second record that has a `lineage`,
 * and the earlier record without a `lineage` is then deleted.
 */
const publish = async (repository: Repository, added: readonly VolumeBackup[]): Promise<void> => {
  const all = [...allBackupsIn(repository), ...added]
  const ranked = all.toSorted((a, b) => Number(a.lineage !== undefined) - Number(b.lineage !== undefined))
  const current = new Map(ranked.map((backup) => [backup.snapshot, backup]))
  setBackups(repository, [...current.values()])
  if (added.length === 0) return
  repository.volumes.revision += 1
  repository.volumes.additions += 1
  const replaced = all.filter(({ snapshot, file }) => current.get(snapshot)?.file !== file)
  await deleteFiles(
    repository,
    replaced.map(({ file }) => file),
  )
}

/** Returns null for a record that is damaged, or isn't the coordinator's. */
export const openRecord = (
  { keys }: Pick<Context, 'keys'>,
  uid: string,
  sealed: Buffer,
): Omit<VolumeBackup, 'file'> | null => {
  try {
    const decipher = createDecipheriv(CIPHER, recordKeyOf(keys.kek, uid), sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
    const plain = Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
    return JSON.parse(plain.toString()) as Omit<VolumeBackup, 'file'>
  } catch {
    return null
  }
}

/** Reads the records that aren't known yet: all at the start, and later those that a copy has returned. */
export const loadRecords = async (context: Pick<Context, 'keys'>, repository: Repository): Promise<void> => {
  const known = new Set(allBackupsIn(repository).map(({ file }) => file))
  const files = Object.keys(await listFiles(repository, ['records'])).filter((one) => !known.has(one))
  // The records that an interrupted deletion has left may have lost their snapshots already.
  const deleted = new Set(files.length === 0 ? [] : await readDeleted(repository))
  const found: VolumeBackup[] = []
  for (const file of files.filter((one) => !deleted.has(one))) {
    const record = openRecord(context, repository.uid, await readFile(pathIn(repository, file)))
    if (record === null) markDamaged(repository.volumes, file)
    else found.push({ ...record, file })
  }
  const { volumes } = repository
  // A copy sends a snapshot after all its packs and indexes.
  if (volumes.isFetching) {
    const present = await listFiles(repository, ['snapshots'])
    const snapshots = [...allBackupsIn(repository), ...found].map(({ snapshot }) => snapshot)
    volumes.unfetched = new Set(snapshots.filter((snapshot) => !(`snapshots/${snapshot}` in present)))
  }
  await publish(repository, found)
  await deleteFiles(
    repository,
    files.filter((file) => deleted.has(file)),
  )
}

export const addRecord = async (
  context: Pick<Context, 'keys' | 'freeBytes'>,
  repository: Repository,
  backup: Omit<VolumeBackup, 'file'>,
): Promise<void> => {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, recordKeyOf(context.keys.kek, repository.uid), nonce)
  const sealed = Buffer.concat([
    nonce,
    cipher.update(JSON.stringify(backup)),
    cipher.final(),
    cipher.getAuthTag(),
  ])
  const file = `records/${hash('sha256', sealed)}`
  await addFile(context, repository, { file, bytes: sealed.length, content: [sealed] })
  await publish(repository, [{ ...backup, file }])
}

/** Deletes backups. Their data stays until the next prune. */
export const forgetBackups = async (
  repository: Repository,
  backups: readonly VolumeBackup[],
): Promise<void> => {
  await deleteFiles(
    repository,
    backups.flatMap(({ file, snapshot }) => [file, `snapshots/${snapshot}`]),
  )
  const gone = new Set(backups.map(({ file }) => file))
  setBackups(
    repository,
    allBackupsIn(repository).filter(({ file }) => !gone.has(file)),
  )
}
