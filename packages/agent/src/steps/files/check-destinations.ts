import type { K3sConfig } from '@drover/protocol'
import {
  destinationFolderOf,
  fileDestinationError,
  filesNamedBy,
  SECRET_OPTIONS_PATH,
  standardPathOf,
} from '@drover/protocol/files'
import type { HostReader } from '../../host/host.ts'
import { absolutePath, parentFolderOf } from '../../host/path.ts'
import { readFileRecord } from '../../host/read/spec-files.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.config'>

/**
 * Describes the first symlink or wrong file type on the path from the allowed folder to a file, or returns
 * null. The allowed folder itself may be a link, as when k3s's data was moved to another disk.
 */
const findObstacle = async (host: HostReader, path: string, root: string): Promise<string | null> => {
  const ways = [absolutePath(path)]
  for (
    let folder = parentFolderOf(absolutePath(path));
    folder.length > root.length;
    folder = parentFolderOf(folder)
  )
    ways.unshift(folder)
  for (const way of ways) {
    const kind = (await host.files.stat(way))?.kind
    if (kind === undefined) return null
    if (kind === 'link') return `${way} is a symbolic link`
    if (kind !== (way === path ? 'file' : 'folder'))
      return `${way} isn't a ${way === path ? 'file' : 'folder'}`
  }
  return null
}

const destinationError = async (
  host: HostReader,
  path: string,
  config: K3sConfig,
): Promise<string | null> => {
  if (path === SECRET_OPTIONS_PATH) return null
  const root = destinationFolderOf(path)
  const error = fileDestinationError(path, config) ?? (root === undefined ? "isn't a standard path" : null)
  if (error !== null || root === undefined) return `${path} ${error ?? ''}`
  const obstacle = await findObstacle(host, path, root)
  return obstacle === null ? null : `${path} can't be written, because ${obstacle}`
}

/** Returns why the step's files can't be written, or why k3s would miss one that it reads. Otherwise null. */
export const checkFileDestinations = async (
  host: HostReader,
  { params: { files = [], config } }: Context,
): Promise<string | null> => {
  for (const { path } of files) {
    const error = await destinationError(host, path, config)
    if (error !== null) return error
  }
  const record = await readFileRecord(host)
  for (const { option, path } of filesNamedBy(config)) {
    if (files.some((file) => file.path === standardPathOf(path, config))) continue
    if (path in record.files) return `${option} names ${path}, which the spec no longer delivers`
    if ((await host.files.realPath(absolutePath(path))) === null)
      return `${option} names ${path}, which doesn't exist on this host`
  }
  return null
}
