import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { K3S_RELEASES_URL, k3sBinaryAssetName, k3sReleaseUrl } from '@drover/protocol'
import { nativeArch } from '../../../scripts/package/arches.ts'
import type { K3sBinary } from './k3s-binary.ts'
import type { LabInternet } from './lab-internet.ts'

const write = (file: string, data: string | Uint8Array): void => {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, data)
}

const fileFor = ({ folder }: LabInternet, url: string): string => {
  const { host, pathname } = new URL(url)
  return join(folder, 'www', host, decodeURIComponent(pathname))
}

/** Serves the data at a URL, whose host must be a name of the outside machine. */
export const publishFile = (internet: LabInternet, url: string, data: string | Uint8Array): void =>
  write(fileFor(internet, url), data)

/** Makes a k3s channel name a version, which needn't be published. */
export const setChannel = ({ folder }: LabInternet, channel: string, version: string): void =>
  write(join(folder, 'channels', channel), version)

/** Publishes the files of a k3s release for one architecture, with their checksum list. */
export const publishK3sAssets = (
  internet: LabInternet,
  { version, arch }: { readonly version: string; readonly arch: 'amd64' | 'arm64' },
  assets: Readonly<Record<string, Uint8Array>>,
): void => {
  const sums = Object.entries(assets).map(
    ([name, data]) => `${createHash('sha256').update(data).digest('hex')}  ${name}\n`,
  )
  for (const [name, data] of Object.entries({ ...assets, [`sha256sum-${arch}.txt`]: sums.join('') }))
    publishFile(internet, k3sReleaseUrl(K3S_RELEASES_URL, version, name), data)
}

/**
 * Publishes a k3s binary as the newest release of `stable`, `latest` and its minor version's channel. A file
 * `PATH-images.txt` becomes the release's list of images.
 */
export const publishK3s = (internet: LabInternet, { path, version }: K3sBinary): void => {
  const arch = nativeArch()
  publishK3sAssets(internet, { version, arch }, { [k3sBinaryAssetName(arch)]: readFileSync(path) })
  if (existsSync(`${path}-images.txt`))
    publishFile(
      internet,
      k3sReleaseUrl(K3S_RELEASES_URL, version, 'k3s-images.txt'),
      readFileSync(`${path}-images.txt`),
    )
  for (const channel of ['stable', 'latest', version.split('.', 2).join('.')])
    setChannel(internet, channel, version)
}

/** Removes the binary of a published release. Its checksum stays, so an upgrade to it can still be planned. */
export const withdrawK3sBinary = (internet: LabInternet, { version }: K3sBinary): void =>
  rmSync(fileFor(internet, k3sReleaseUrl(K3S_RELEASES_URL, version, k3sBinaryAssetName(nativeArch()))))

/** Counts the requests for a k3s binary and for parts of images in `LabInternet.requests`. */
export const countDownloads = (requests: string): { readonly k3s: number; readonly blobs: number } => ({
  k3s: requests.match(/\/download\/\S+\/k3s(?:-arm64)?$/gm)?.length ?? 0,
  blobs: requests.match(/ GET \S+\/blobs\//g)?.length ?? 0,
})
