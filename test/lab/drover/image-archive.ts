import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { nativeArch } from '../../../scripts/package/arches.ts'
import { runOrThrow } from '../command.ts'

const ManifestSchema = z.array(z.object({ RepoTags: z.array(z.string()).nullable() }))

/** An image in an archive: its name, and how skopeo addresses it. */
export type ArchivedImage = { readonly name: string; readonly source: string }

/** Lists the named images of an archive in the format of `docker save`. */
export const imagesInArchive = async (archive: string): Promise<readonly ArchivedImage[]> => {
  const manifest = await runOrThrow(['tar', '-xOf', archive, '--no-anchored', 'manifest.json'])
  return ManifestSchema.parse(JSON.parse(manifest)).flatMap(({ RepoTags }, index) =>
    (RepoTags ?? []).map((name) => ({ name, source: `docker-archive:${archive}:@${String(index)}` })),
  )
}

/** Packs the folder's `layer.tar` as `image.tar`, in the format of `docker save`, and returns that file. */
export const packImageArchive = async (
  folder: string,
  names: readonly string[],
  config: object = {},
): Promise<string> => {
  const layer = createHash('sha256').update(readFileSync(join(folder, 'layer.tar')))
  const rootfs = { type: 'layers', diff_ids: [`sha256:${layer.digest('hex')}`] }
  const files = {
    'config.json': { architecture: nativeArch(), os: 'linux', config, rootfs },
    'manifest.json': [{ Config: 'config.json', RepoTags: names, Layers: ['layer.tar'] }],
  }
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, name), JSON.stringify(content))
  await runOrThrow(['tar', 'cf', 'image.tar', 'layer.tar', ...Object.keys(files)], { cwd: folder })
  return join(folder, 'image.tar')
}

/** Makes an archive in the folder, whose images have these names and no files. */
export const packEmptyImages = (folder: string, names: readonly string[]): Promise<string> => {
  writeFileSync(join(folder, 'layer.tar'), Buffer.alloc(1024))
  return packImageArchive(folder, names)
}
