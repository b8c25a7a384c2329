// A snapshot counts as a backup once the coordinator has written a record of it into the repository. The
// records are the list of backups, so a restored database can't disagree with the files.
import { createCipheriv, createDecipheriv, hash, randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { tryOr } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import {
  type ClaimDeletion,
  claimDeletionOf,
  findDeletion,
  orderAfter,
} from '../../core/volumes/claim-deletion.ts'
import { newestFirst } from '../../core/volumes/history.ts'
import type { Context } from '../../fleet/context.ts'
import { markDamaged, type VolumeBackup } from './volume-state.ts'
import { recordKeyOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { addFile, deleteFiles, listNames, pathIn, type Repository } from './repository-files.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

type Deps = Pick<Context, 'keys' | 'freeBytes'>
type Content = { readonly backup: Omit<VolumeBackup, 'file'>; readonly deletion: ClaimDeletion }

/** Authenticated with each kind of record, so that an earlier release never takes a deletion for a backup. */
const LABELS: Readonly<Record<keyof Content, string>> = { backup: '', deletion: 'deletion' }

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
): Partial<Content> | null => {
  const open = (label: string): unknown => {
    const decipher = createDecipheriv(CIPHER, recordKeyOf(keys.kek, uid), sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
    decipher.setAAD(Buffer.from(label)).setAuthTag(sealed.subarray(-TAG_BYTES))
    const plain = Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
    return JSON.parse(plain.toString())
  }
  for (const [kind, label] of Object.entries(LABELS)) {
    const content = tryOr(() => open(label), null)
    if (content !== null) return { [kind]: content }
  }
  return null
}

const writeRecord = async <K extends keyof Content>(
  context: Deps,
  repository: Repository,
  [kind, content]: readonly [K, Content[K]],
): Promise<string> => {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, recordKeyOf(context.keys.kek, repository.uid), nonce)
  const sealed = Buffer.concat([
    nonce,
    cipher.setAAD(Buffer.from(LABELS[kind])).update(JSON.stringify(content)),
    cipher.final(),
    cipher.getAuthTag(),
  ])
  const file = `records/${hash('sha256', sealed)}`
  await addFile(context, repository, { file, bytes: sealed.length, content: [sealed] })
  return file
}

const deletionOf = ({ volumes }: Repository, backup: Content['backup']): ClaimDeletion | undefined =>
  findDeletion(volumes.claimDeletions.values(), claimNameOf(backup.claim), backup)

/** Returns the backups in the records that aren't known yet, and notes the deletions in them. */
const readNewRecords = async (
  context: Pick<Context, 'keys'>,
  repository: Repository,
): Promise<readonly VolumeBackup[]> => {
  const { volumes } = repository
  const known = new Set([
    ...allBackupsIn(repository).map(({ file }) => file),
    ...volumes.claimDeletions.keys(),
  ])
  const files = [...(await listNames(repository, 'records'))].filter((one) => !known.has(one))
  // The records that an interrupted deletion has left may have lost their snapshots already.
  const leftovers = files.filter((file) => volumes.deleted.has(file))
  await deleteFiles(repository, leftovers)
  const found: VolumeBackup[] = []
  for (const file of files.filter((one) => !leftovers.includes(one))) {
    const sealed = await orIfMissing(readFile(pathIn(repository, file)), null)
    const record = sealed === null ? {} : openRecord(context, repository.uid, sealed)
    if (record === null) markDamaged(volumes, file)
    if (record?.backup !== undefined) found.push({ ...record.backup, file })
    if (record?.deletion !== undefined) volumes.claimDeletions.set(file, record.deletion)
  }
  return found
}

/** Reads the records that aren't known yet: all at the start, and later those that a copy has returned. */
export const loadRecords = async (context: Pick<Context, 'keys'>, repository: Repository): Promise<void> => {
  const { volumes } = repository
  const found = await readNewRecords(context, repository)
  const deleted = [...allBackupsIn(repository), ...found].filter((backup) => deletionOf(repository, backup))
  if (deleted.length > 0) await forgetBackups(repository, deleted)
  // A copy sends a snapshot after all its packs and indexes.
  const present = volumes.isFetching ? await listNames(repository, 'snapshots') : null
  const added = found.filter((backup) => deletionOf(repository, backup) === undefined)
  if (present !== null) {
    const snapshots = [...allBackupsIn(repository), ...added].map(({ snapshot }) => snapshot)
    volumes.unfetched = new Set(snapshots.filter((snapshot) => !present.has(`snapshots/${snapshot}`)))
  }
  await publish(repository, added)
}

export const addRecord = async (
  context: Deps,
  repository: Repository,
  made: Content['backup'],
): Promise<void> => {
  const deletion = deletionOf(repository, made)
  const backup = { ...made, ...(deletion && orderAfter(deletion)) }
  await publish(repository, [{ ...backup, file: await writeRecord(context, repository, ['backup', backup]) }])
}

/** Deletes all backups of a claim, including those that only a copy still has. */
export const forgetClaim = async (context: Deps, repository: Repository, claim: string): Promise<void> => {
  const history = repository.volumes.backups?.get(claim) ?? []
  const deletion = claimDeletionOf(claim, history)
  repository.volumes.claimDeletions.set(
    await writeRecord(context, repository, ['deletion', deletion]),
    deletion,
  )
  await forgetBackups(repository, history)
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
  // The list is null while the repository is being opened, and must stay so.
  if (repository.volumes.backups === null) return
  const gone = new Set(backups.map(({ file }) => file))
  setBackups(
    repository,
    allBackupsIn(repository).filter(({ file }) => !gone.has(file)),
  )
}
