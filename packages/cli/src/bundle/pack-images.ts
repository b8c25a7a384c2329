import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { textDigest } from '@drover/protocol'
import { TAR_END, tarHeader, tarPadding } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sha256OfFile } from './download-file.ts'
import type { Arch, ReleaseFile } from './release-files.ts'
import { runTool } from './run-tool.ts'

async function* tarChunks(folder: string): AsyncGenerator<Uint8Array> {
  for (const path of (await readdir(folder, { recursive: true })).toSorted()) {
    const found = await stat(join(folder, path))
    if (found.isDirectory()) yield tarHeader({ path: `${path}/`, mode: 0o755, size: 0 })
    else {
      yield tarHeader({ path, mode: 0o644, size: found.size })
      yield* createReadStream(join(folder, path)) as AsyncIterable<Uint8Array>
      yield tarPadding(found.size)
    }
  }
  yield TAR_END
}

/**
 * Packs a folder's contents reproducibly, so that unchanged images aren't sent to hosts again. The `tar` of
 * macOS has no options for that.
 */
export const writeTar = (folder: string, file: string): Promise<void> =>
  pipeline(tarChunks(folder), createWriteStream(file))

const pull = async (image: string, arch: Arch, layout: string): Promise<void> => {
  const to = `oci:${layout}:${image}`
  await runTool('skopeo', [
    'copy',
    '--override-os=linux',
    `--override-arch=${arch}`,
    '--retry-times=2',
    `docker://${image}`,
    to,
  ])
  // Check the architecture, because skopeo copies a single-architecture image even if a different
  // architecture was requested.
  const actualArch = (await runTool('skopeo', ['inspect', '--format={{.Architecture}}', to])).trim()
  if (actualArch !== arch)
    throw new CliError(1, `${image} is only for ${actualArch}, and wouldn't start on ${arch}`, {
      remedy: `Use an image that is built for ${arch} too, or leave that out of --arch.`,
    })
}

/**
 * Pulls images with skopeo into one archive that k3s can load. Reuses layers from an interrupted attempt, and
 * pulls nothing if the archive for these images already exists.
 */
export const packImages = async (
  io: Pick<Io, 'err'>,
  images: readonly string[],
  { folder, arch }: { readonly folder: string; readonly arch: Arch },
): Promise<ReleaseFile> => {
  const name = `addon-images-${arch}-${textDigest(images.join('\n')).slice(0, 8)}.tar`
  const path = join(folder, name)
  if (existsSync(path)) io.err(`${name} is already downloaded\n`)
  else {
    const layout = `${path}.layers`
    await runTool('skopeo', ['--version'])
    await mkdir(layout, { recursive: true })
    for (const [at, image] of images.entries()) {
      io.err(`image ${String(at + 1)} of ${String(images.length)} for ${arch}: ${image}\n`)
      await pull(image, arch, layout)
    }
    await writeTar(layout, `${path}.part`)
    await rename(`${path}.part`, path)
    await rm(layout, { recursive: true })
  }
  return { name, kind: 'images', arch, sha256: await sha256OfFile(path) }
}
