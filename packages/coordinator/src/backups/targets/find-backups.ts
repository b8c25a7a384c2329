import { DroverError } from '@drover/protocol'
import { BackupManifestSchema } from '@drover/protocol/backups'
import { parseJsonBytesAs, utf8 } from '@drover/protocol/node'
import { mapInBatches, pairFiles, readMatchingVersion, readSmallFile } from './stored-backups.ts'
import { skipUnreadable, type TargetArguments, type UnreadableFile } from './target-store.ts'
import { driverOf } from './drivers.ts'

export type FoundBackup = {
  /** Its place in the target, without a suffix. */
  readonly path: string
  /** The manifest, which isn't verified. */
  readonly text: string
  /** Streams the version of the archive that the manifest describes, or throws `copy.damaged`. */
  readonly read: (signal: AbortSignal) => AsyncIterable<Uint8Array>
}

const ChecksumSchema = BackupManifestSchema.pick({ bytes: true, sha256: true })

/**
 * Lists the backups of all installations in a bucket or folder, including those that were deleted or
 * overwritten but still have a version. It needs no database and writes nothing. A file that can't be read is
 * reported and skipped.
 */
export const findBackupsInTarget = async (
  target: TargetArguments,
  signal: AbortSignal,
  onUnreadable: (file: UnreadableFile) => void = () => undefined,
): Promise<readonly FoundBackup[]> => {
  const store = await driverOf(target).openFromArguments(target)
  const found = await mapInBatches(
    pairFiles(await store.list('', signal, onUnreadable)),
    async ({ path, manifestFile, archives }) => {
      const text = await readSmallFile(store, manifestFile, signal).then(
        String,
        skipUnreadable(manifestFile.path, null, onUnreadable),
      )
      if (text === null) return []
      const read = async function* (reading: AbortSignal): AsyncGenerator<Uint8Array> {
        const expected = parseJsonBytesAs(ChecksumSchema, utf8(text.split('\n', 1).join('')))
        if (!expected.ok) throw new DroverError('copy.damaged', "the backup's manifest is damaged")
        yield* readMatchingVersion(store, { archives, expected: expected.value }, reading)
      }
      return [{ path, text, read }]
    },
  )
  return [...new Map(found.flat().map((backup) => [`${backup.path} ${backup.text}`, backup])).values()]
}
