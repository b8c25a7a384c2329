import {
  copyPathSchema,
  DroverError,
  HOST_COPY_FILES_PATH,
  type HostCopyList,
  MAX_HOST_COPIES,
  textDigest,
} from '@drover/protocol'
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX } from '@drover/protocol/backups'
import type { CopySpace } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import {
  COPY_PATHS,
  listFilesBelow,
  readCopiesFingerprint,
  readStoredReleaseId,
} from '../../host/read/backup-copies.ts'
import { downloadWithTicket, type TicketContext } from './ticket-requests.ts'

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

/** Lists one coordinator's backups that have both an archive and a manifest on this host. */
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

export const RELEASE_CHECKSUMS_FILE = 'SHA256SUMS'

/** Checks every file of the stored release. Returns false if there is none. */
export const isStoredReleaseIntact = async (host: HostReader): Promise<boolean> => {
  const id = await readStoredReleaseId(host)
  if (id === null) return false
  const checksums = await host.files.text(joinPath(COPY_PATHS.releases, id, RELEASE_CHECKSUMS_FILE))
  if (checksums === null || textDigest(checksums) !== id) return false
  for (const line of checksums.trimEnd().split('\n')) {
    const [sha256, name = ''] = line.split('  ')
    if ((await host.files.sha256(joinPath(COPY_PATHS.releases, id, name))) !== sha256) return false
  }
  return true
}

type FileToDownload = {
  readonly bytes: number
  readonly sha256: string
  readonly to: AbsolutePath
  /** The name during the download. It is the same each time, so that a crash leaves at most one such file. */
  readonly partial: AbsolutePath
}

/** Downloads a file from the coordinator, and renames it into place only if its size and hash match. */
export const fetchFile = async (
  host: HostWriter,
  context: TicketContext,
  { bytes, sha256, to, partial }: FileToDownload,
): Promise<void> => {
  const path = `${HOST_COPY_FILES_PATH}/${sha256}`
  const got = await downloadWithTicket(host, context, { path, to: partial, maxBytes: bytes })
  if (got.bytes === bytes && got.sha256 === sha256) return host.files.rename(partial, to)
  await host.files.remove(partial)
  throw new DroverError('copy.damaged', `the coordinator sent a damaged file for ${to}`, {
    evidence: `wanted ${sha256}\ngot    ${got.sha256}`,
  })
}
