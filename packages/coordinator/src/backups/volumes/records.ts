// A snapshot counts as a backup once the coordinator has written a record of it into the repository. The
// records are the list of backups, so a restored database can't disagree with the files.
import { createCipheriv, createDecipheriv, hash, randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { claimNameOf } from '@drover/protocol/volumes'
import type { Context } from '../../fleet/context.ts'
import type { VolumeBackup } from '../../fleet/state/volumes.ts'
import { recordKeyOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { addFile, deleteFiles, listFiles, pathIn, type Repository } from './repository-files.ts'

const CIPHER = 'aes-256-gcm'
const [NONCE_BYTES, TAG_BYTES] = [12, 16]

export const allBackupsIn = ({ volumes }: Pick<Repository, 'volumes'>): readonly VolumeBackup[] =>
  [...(volumes.backups?.values() ?? [])].flat()

const publish = ({ volumes }: Repository, backups: readonly VolumeBackup[]): void => {
  const unique = [...new Map(backups.map((backup) => [backup.file, backup])).values()]
  volumes.backups = Map.groupBy(
    unique.toSorted((a, b) => b.at - a.at),
    ({ claim }) => claimNameOf(claim),
  )
}

/** Returns null for a file that is damaged, or isn't the coordinator's. */
const readRecord = async (
  repository: Repository,
  file: string,
  key: Uint8Array,
): Promise<VolumeBackup | null> => {
  const sealed = await readFile(pathIn(repository, file))
  try {
    const decipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
    const text = Buffer.concat([
      decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)),
      decipher.final(),
    ]).toString()
    return { ...(JSON.parse(text) as VolumeBackup), file }
  } catch {
    return null
  }
}

/** Reads the records that aren't known yet: all at the start, and later those that a copy has returned. */
export const loadRecords = async ({ keys }: Pick<Context, 'keys'>, repository: Repository): Promise<void> => {
  const { volumes, uid } = repository
  const [known, key] = [new Set(allBackupsIn(repository).map(({ file }) => file)), recordKeyOf(keys.kek, uid)]
  const found: VolumeBackup[] = []
  for (const file of Object.keys(await listFiles(repository, ['records'])).filter((one) => !known.has(one))) {
    const backup = await readRecord(repository, file, key)
    if (backup === null) volumes.damaged.add(file)
    else found.push(backup)
  }
  publish(repository, [...allBackupsIn(repository), ...found])
  if (found.length > 0) volumes.revision += 1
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
  publish(repository, [...allBackupsIn(repository), { ...backup, file }])
  repository.volumes.revision += 1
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
  publish(
    repository,
    allBackupsIn(repository).filter(({ file }) => !gone.has(file)),
  )
}
