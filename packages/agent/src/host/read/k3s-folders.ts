import { FOLDER_LINKS, type K3sFolders } from '@drover/protocol/systems'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { HOST_PATHS } from './k3s-markers.ts'

type Host = Pick<HostReader, 'files'>

export const DATA_LINK = absolutePath(FOLDER_LINKS.data)
export const KUBELET_LINK = absolutePath(FOLDER_LINKS.kubelet)

/** True if /var/lib/rancher/k3s leads to the recorded folder, also while that folder's disk is missing. */
const isStandardPathLinked = async ({ files }: Host, data: string): Promise<boolean> => {
  if ((await files.readLink(HOST_PATHS.data)) === data) return true
  const real = await files.realPath(DATA_LINK)
  return real !== null && real === (await files.realPath(HOST_PATHS.data))
}

/** Reads the folders that `folders.link` has prepared. */
export const readLinkedFolders = async (host: Host): Promise<K3sFolders> => {
  const [data, kubelet] = await Promise.all([
    host.files.readLink(DATA_LINK),
    host.files.readLink(KUBELET_LINK),
  ])
  return {
    ...(data !== null && (await isStandardPathLinked(host, data)) ? { data } : {}),
    ...(kubelet === null ? {} : { kubelet }),
  }
}
