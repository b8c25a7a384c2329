import { tryOr } from '@drover/protocol'
import { type BackupManifest, backupPathOf, type SignedManifest } from '@drover/protocol/backups'
import { toVerifyKey } from '@drover/protocol/node'
import { hasChecksum, isDamage, streamFile } from '../archives/archive-files.ts'
import { installationIdOf } from '../archives/archive-keys.ts'
import { type ManifestKeys, verifyManifest, verifyOwnManifest } from '../archives/signed-manifest.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import {
  mapInBatches,
  pairFiles,
  readMatchingVersion,
  readSmallFile,
  type StoredBackup,
} from './stored-backups.ts'
import {
  isRefusal,
  skipUnreadable,
  type StoredFile,
  type TargetStore,
  type UnreadableFile,
} from './target-store.ts'
import { damagedUpload, uploadOfBytes, uploadOfFile } from './upload.ts'
import { filePairAt } from '../../core/backups/file-pair.ts'

/** This installation's backups in one target. */
export type OwnBackups = {
  /** Lists those that are believed to be intact. */
  readonly list: (signal: AbortSignal) => Promise<readonly SignedManifest[]>
  /** The files that the last listing couldn't read. Their backups count as damaged. */
  readonly unreadable: () => readonly UnreadableFile[]
  readonly upload: (archive: LocalArchive, signal: AbortSignal) => Promise<void>
  /** Throws `copy.damaged` if the copy doesn't match its manifest, and no longer lists it then. */
  readonly read: (backup: BackupManifest, signal: AbortSignal) => AsyncIterable<Uint8Array>
  readonly remove: (backup: BackupManifest, signal: AbortSignal) => Promise<boolean>
  readonly discardPartial: (keep: readonly SignedManifest[], signal: AbortSignal) => Promise<void>
}

const pathsOf = (backup: BackupManifest) => filePairAt(backupPathOf(backup))

const identityOf = ({ path, version, bytes, modifiedAt, etag }: StoredFile): string =>
  [path, version, bytes, modifiedAt, etag].join(' ')

/** Also accepts a later key, which a coordinator that has taken over may have rotated to. */
const verifiedOrNull = (text: string, keys: ManifestKeys): SignedManifest | null => {
  const current = [toVerifyKey(keys.signing.publicKey)].filter((key) => key !== null)
  return tryOr(() => verifyOwnManifest(text, keys), null) ?? tryOr(() => verifyManifest(text, current), null)
}

const archivesOf = async (
  store: TargetStore,
  backup: BackupManifest,
  signal: AbortSignal,
): Promise<readonly StoredFile[]> => {
  const [path] = pathsOf(backup)
  return (await store.list(path, signal)).filter((file) => file.path === path && file.bytes === backup.bytes)
}

export const openOwnBackups = (store: TargetStore, keys: ManifestKeys): OwnBackups => {
  const prefix = `${installationIdOf(keys.kek)}/`
  // What is known about each file from reading it, so that a listing reads only what has changed.
  const manifests = new Map<string, SignedManifest | null>()
  const verdicts = new Map<string, boolean>()
  /** Local archives that an upload found damaged. They are checked before they cost another transfer. */
  const suspect = new Set<string>()
  let unreadable: readonly UnreadableFile[] = []
  const check = async (file: StoredFile, backup: BackupManifest, signal: AbortSignal): Promise<boolean> => {
    const isIntact = verdicts.get(identityOf(file)) ?? (await hasChecksum(store.read(file, signal), backup))
    verdicts.set(identityOf(file), isIntact)
    return isIntact
  }
  const manifestIn = async (file: StoredFile, signal: AbortSignal): Promise<SignedManifest | null> => {
    if (!manifests.has(identityOf(file)))
      manifests.set(identityOf(file), verifiedOrNull(String(await readSmallFile(store, file, signal)), keys))
    return manifests.get(identityOf(file)) ?? null
  }
  const ifIntact = async ({ path, manifestFile, archives }: StoredBackup, signal: AbortSignal) => {
    const signed = await manifestIn(manifestFile, signal)
    if (signed === null || backupPathOf(signed.manifest) !== path) return []
    const sized = archives.filter(({ bytes }) => bytes === signed.manifest.bytes)
    // Archives are verified before their manifest is written, so only one modified later must be read.
    if (sized.some((file) => verdicts.get(identityOf(file)) ?? file.modifiedAt <= manifestFile.modifiedAt))
      return [signed]
    for (const file of sized) if (await check(file, signed.manifest, signal)) return [signed]
    return []
  }
  const uploadArchive = async ({ manifest, path }: LocalArchive, signal: AbortSignal): Promise<void> => {
    for (const file of await archivesOf(store, manifest, signal)) {
      const asMissing = skipUnreadable(file.path, false, () => undefined, isRefusal)
      if (await check(file, manifest, signal).catch(asMissing)) return
    }
    if (suspect.has(path) && !(await hasChecksum(streamFile(path), manifest).catch(() => false)))
      throw damagedUpload("doesn't have the checksum in its manifest")
    try {
      verdicts.set(
        identityOf(await store.write(pathsOf(manifest)[0], uploadOfFile(path, manifest), signal)),
        true,
      )
    } catch (error) {
      if (isDamage(error)) suspect.add(path)
      throw error
    }
  }
  return {
    list: async (signal) => {
      const skipped: UnreadableFile[] = []
      const skip = (file: UnreadableFile): void => void skipped.push(file)
      const files = await store.list(prefix, signal, skip)
      const present = new Set(files.map(identityOf))
      for (const known of [manifests, verdicts])
        for (const id of known.keys()) if (!present.has(id)) known.delete(id)
      // Uploads go on while the target refuses all downloads.
      const intact = await mapInBatches(pairFiles(files), (backup) =>
        ifIntact(backup, signal).catch(skipUnreadable(backup.path, [], skip, isRefusal)),
      )
      unreadable = skipped
      return intact.flat()
    },
    unreadable: () => unreadable,
    upload: async (archive, signal) => {
      await uploadArchive(archive, signal)
      await store.write(pathsOf(archive.manifest)[1], uploadOfBytes(Buffer.from(archive.text)), signal)
    },
    read: async function* (expected, signal) {
      const archives = await archivesOf(store, expected, signal)
      try {
        yield* readMatchingVersion(store, { archives, expected }, signal)
      } catch (error) {
        if (isDamage(error)) for (const file of archives) verdicts.set(identityOf(file), false)
        throw error
      }
    },
    // Delete the archive first, so that an interruption leaves only a small manifest that is never listed.
    remove: (backup, signal) => store.remove(pathsOf(backup), signal),
    discardPartial: (keep, signal) =>
      store.discardPartial(prefix, new Set(keep.flatMap(({ manifest }) => pathsOf(manifest))), signal),
  }
}
