import { chmodSync, createReadStream, createWriteStream, existsSync, linkSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createZstdDecompress } from 'node:zlib'
import { K3S_RELEASES_URL, k3sReleaseUrl, proxySettingsFromEnv } from '@drover/protocol'
import { downloadFile } from '../../packages/cli/src/bundle/download-file.ts'
import {
  type Arch,
  fetchReleaseFileList,
  type ReleaseFile,
} from '../../packages/cli/src/bundle/release-files.ts'
import { runTool } from '../../packages/cli/src/bundle/run-tool.ts'
import {
  channelServerUrlOf,
  createReleaseChannels,
} from '../../packages/coordinator/src/system/releases/release-channels.ts'
import { runOrThrow } from '../../test/lab/command.ts'
import { imagesInArchive } from '../../test/lab/drover/image-archive.ts'
import { nativeArch } from '../package/arches.ts'
import type { Downloads } from './download-folder.ts'

const proxies = proxySettingsFromEnv(process.env)

/** The archives that the tests expect in K3S_IMAGES. */
const PRELOADED = ['pause', 'busybox', 'coredns', 'metrics-server', 'local-path-provisioner']
const HELM_JOB = 'klipper-helm'

/** Returns the release that a channel names, as the coordinator finds it. */
export const resolveChannel = async (channel: string): Promise<string> => {
  const lookup = await createReleaseChannels({ base: channelServerUrlOf({}), proxies }).read(channel)
  if (lookup.version === null) throw new Error(`${lookup.url}: ${lookup.failure}`)
  return lookup.version
}

/** Lists a release's binary and image archive. Throws if its checksum list lacks either. */
export const listRelease = (version: string, arch: Arch): Promise<readonly ReleaseFile[]> =>
  fetchReleaseFileList({ version, base: K3S_RELEASES_URL, proxies }, arch)

/** Returns `coredns` for `rancher/mirrored-coredns-coredns:1.14.1`. */
const shortNameOf = (image: string): string =>
  image.replace(/^.*\/(?:mirrored-(?:library-|coredns-)?)?/, '').replace(/:.*/, '')

/** Splits k3s's air-gap archive into an archive for each image. Its busybox also becomes `busybox:lab`. */
const splitImages = async (archive: string, to: Downloads): Promise<number> => {
  const fileOf = (short: string): string => join(to.K3S_REGISTRY_IMAGES, `${short}.tar`)
  const images = await imagesInArchive(archive)
  for (const { name, source } of images) {
    const short = shortNameOf(name)
    const alias = short === 'busybox' ? ['--additional-tag', 'docker.io/library/busybox:lab'] : []
    await runTool('skopeo', [
      'copy',
      '--insecure-policy',
      ...alias,
      source,
      `docker-archive:${fileOf(short)}:${name}`,
    ])
  }
  const missing = [...PRELOADED, HELM_JOB].filter((short) => !existsSync(fileOf(short)))
  if (missing.length > 0) throw new Error(`its image archive has no ${missing.join(', ')}`)
  for (const short of PRELOADED) linkSync(fileOf(short), join(to.K3S_IMAGES, `${short}.tar`))
  linkSync(fileOf(HELM_JOB), join(to.K3S_ADDONS, `${HELM_JOB}.tar`))
  return images.length
}

/** Downloads a release's binary and images for this machine, and verifies their checksums. */
export const downloadK3s = async (version: string, to: Downloads): Promise<string> => {
  const archive = `${to.K3S_BIN}-images.tar`
  const compressed = `${archive}.zst`
  for (const { name, kind, sha256 } of await listRelease(version, nativeArch())) {
    const url = k3sReleaseUrl(K3S_RELEASES_URL, version, name)
    const path = kind === 'k3s' ? to.K3S_BIN : compressed
    await downloadFile({ url, path, sha256 }, { proxies, onBytes: () => {} })
  }
  chmodSync(to.K3S_BIN, 0o755)
  const printed = await runOrThrow([to.K3S_BIN, '--version'])
  if (!printed.includes(` version ${version} `)) throw new Error(`its binary prints ${printed.trim()}`)
  await pipeline(createReadStream(compressed), createZstdDecompress(), createWriteStream(archive))
  const count = await splitImages(archive, to)
  for (const file of [archive, compressed]) rmSync(file)
  return `the binary and ${String(count)} images match their checksums`
}
