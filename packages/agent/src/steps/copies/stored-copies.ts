import { copyPathSchema, type HostCopyList, MAX_HOST_COPIES } from '@drover/protocol'
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX } from '@drover/protocol/backups'
import type { CopySpace } from '../../core/copy-budget.ts'
import type { HostReader } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import {
  COPY_PATHS,
  listFilesBelow,
  readCopiesFingerprint,
  readStoredReleaseId,
} from '../../host/read/backup-copies.ts'

export const archiveFileOf = (copy: string): AbsolutePath =>
  joinPath(COPY_PATHS.copies, copy + ARCHIVE_SUFFIX)

export const manifestFileOf = (copy: string): AbsolutePath =>
  joinPath(COPY_PATHS.copies, copy + MANIFEST_SUFFIX)

export const bytesBelow = async (host: HostReader, folder: AbsolutePath): Promise<number> =>
  (await listFilesBelow(host, folder)).reduce((sum, { bytes }) => sum + bytes, 0)

const readUsedBytes = async (host: HostReader): Promise<number> =>
  (await bytesBelow(host, COPY_PATHS.copies)) + (await bytesBelow(host, COPY_PATHS.releases))

export const readCopySpace = async (
  host: HostReader,
  folder: AbsolutePath,
  budget: number | null,
): Promise<CopySpace> => ({
  used: await readUsedBytes(host),
  free: await host.files.freeBytes(folder),
  disk: await host.files.diskBytes(folder),
  budget,
})

/** Lists one coordinator's copies that have both files. */
export const listCopies = async (host: HostReader, installation: string): Promise<HostCopyList> => {
  const schema = copyPathSchema()
  const copies: HostCopyList['copies'][number][] = []
  for (const { path: file, bytes } of await listFilesBelow(host, joinPath(COPY_PATHS.copies, installation))) {
    const path = file.slice(COPY_PATHS.copies.length + 1, -ARCHIVE_SUFFIX.length)
    const isArchive = file.endsWith(ARCHIVE_SUFFIX) && schema.safeParse(path).success
    const manifest = isArchive ? await host.files.sha256(manifestFileOf(path)) : null
    if (manifest !== null) copies.push({ path, bytes, manifest })
  }
  return {
    fingerprint: await readCopiesFingerprint(host),
    copies: copies.slice(-MAX_HOST_COPIES),
    release: await readStoredReleaseId(host),
    usedBytes: await readUsedBytes(host),
  }
}
