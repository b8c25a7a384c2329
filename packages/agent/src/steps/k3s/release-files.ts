// The files of a k3s release, and where a host may have them already.
import { DROVER_LAYOUT, k3sBinaryAssetName, type StepParams } from '@drover/protocol'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { HOST_PATHS, k3sPrograms } from '../../host/read/k3s-markers.ts'
import { copyVerified, type DownloadSpec, fetchReleaseFile } from '../shared/download.ts'

type Release = StepParams<'binary.install'>

export const INSTALL_FREE_BYTES = 1024 * MIB
export const PREPARED_DIR = absolutePath(DROVER_LAYOUT.preparedRelease)
export const PREPARED_MARKERS = absolutePath(DROVER_LAYOUT.preparedMarkers)

export const binaryFileOf = ({ sha256, arch }: Release): DownloadSpec => ({
  sha256,
  releaseName: k3sBinaryAssetName(arch),
  maxBytes: 512 * MIB,
})

export const imageFileOf = ({ sha256, name }: Release['images'][number]): DownloadSpec => ({
  sha256,
  releaseName: name,
  maxBytes: 4096 * MIB,
})

export const preparedPath = (sha256: string): AbsolutePath => joinPath(PREPARED_DIR, sha256)

/** Describes the first of an installation's folders that has less free space than this, or returns null. */
export const findSpaceShortage = async (host: HostReader, need: number): Promise<string | null> => {
  for (const folder of [k3sPrograms(host).binary, HOST_PATHS.images, HOST_PATHS.state]) {
    const shortage = describeSpaceShortage(folder, { free: await host.files.freeBytes(folder), need })
    if (shortage !== null) return shortage
  }
  return null
}

/** Like `fetchReleaseFile`, but first tries a prepared copy and the previous binary. Those count as 0 bytes. */
export const reuseOrFetch: typeof fetchReleaseFile = async (host, context, job) => {
  const { sha256 } = job.wanted
  const local = [preparedPath(sha256), HOST_PATHS.previousBinary]
  if (await copyVerified(host, local, { sha256, to: job.to })) return 0
  return fetchReleaseFile(host, context, job)
}

export const removePreparedRelease = async ({ files }: HostWriter): Promise<void> => {
  for (const folder of [PREPARED_MARKERS, PREPARED_DIR])
    if (await files.has(folder)) await files.removeTree(folder)
}
