import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { TAR_END, tarEntry } from '@drover/protocol/node'

const CHUNK_BYTES = 65_536

/** Lists folders before their files, with a slash at the end. Hidden files, such as .DS_Store, are left out. */
const listPaths = (root: string, folder: string): readonly string[] =>
  readdirSync(join(root, folder))
    .filter((name) => !name.startsWith('.'))
    .map((name) => `${folder}${name}`)
    .flatMap((path) =>
      statSync(join(root, path)).isDirectory() ? [`${path}/`, ...listPaths(root, `${path}/`)] : [path],
    )

/**
 * Lists the files of a release that a host needs, which excludes this machine's Node. VERSION comes last. The
 * installer requires that file, and so refuses an upload that was cut off between files.
 */
export const listReleaseFiles = (folder: string): readonly string[] => [
  ...listPaths(folder, '').filter((path) => path !== 'node' && path !== 'VERSION'),
  'VERSION',
]

const split = (bytes: Uint8Array): readonly Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, at) =>
    bytes.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES),
  )

/**
 * Returns a tar archive, in chunks that are small enough to show an upload's progress. The system's tar isn't
 * used, because that of macOS adds extended attributes, about which a host's tar warns.
 */
export const packRelease = (folder: string, files: readonly string[]): readonly Uint8Array[] => {
  const pieces = files.flatMap((path) => {
    const { mode, mtimeMs } = statSync(join(folder, path))
    const content = path.endsWith('/') ? new Uint8Array() : readFileSync(join(folder, path))
    return tarEntry({ path, content, mode: mode & 0o755, mtime: Math.floor(mtimeMs / 1000) })
  })
  return [...pieces, TAR_END].flatMap(split)
}
