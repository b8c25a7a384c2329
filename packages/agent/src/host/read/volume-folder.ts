import { posix } from 'node:path'
import { DroverError } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../path.ts'

type Folder = { readonly storage: string; readonly path: string }

/**
 * Resolves a volume's path, and throws unless it is a real folder below `storage`. The path is untrusted,
 * because anyone who can create a PersistentVolume chooses it.
 */
export const resolveVolumeFolder = async (
  host: HostReader,
  { storage, path }: Folder,
): Promise<AbsolutePath> => {
  const below = posix.relative(storage, posix.resolve('/', path))
  const refused = new DroverError(
    'volume.path',
    `its path ${JSON.stringify(path)} isn't a folder below ${storage}`,
  )
  if (below === '' || below.split('/')[0] === '..') throw refused
  const root = await host.files.realPath(absolutePath(storage))
  const real = root === null ? null : await host.files.realPath(joinPath(root, below))
  if (root === null || real === null) throw new DroverError('volume.path', `its folder ${path} doesn't exist`)
  if (real !== joinPath(root, below) || (await host.files.stat(real))?.kind !== 'folder') throw refused
  return real
}
