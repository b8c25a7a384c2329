import { textDigest } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { COPY_PATHS, readStoredReleaseId } from '../../host/read/backup-copies.ts'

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
