import { MOUNT_DROP_INS } from '@drover/protocol/systems'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, parentFolderOf } from '../../host/path.ts'
import { DATA_LINK, KUBELET_LINK } from '../../host/read/k3s-folders.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

/** Removes the links and drop-ins of `folders.link`. The folders stay, with whatever is in them. */
export const unlinkFolders = async ({ files }: HostWriter): Promise<void> => {
  const data = await files.readLink(DATA_LINK)
  if (data !== null && (await files.readLink(HOST_PATHS.data)) === data) await files.remove(HOST_PATHS.data)
  for (const path of [...MOUNT_DROP_INS.map(absolutePath), KUBELET_LINK, DATA_LINK]) {
    if (!(await files.has(path))) continue
    await files.remove(path)
    if (path.endsWith('.conf')) await files.removeEmpty(parentFolderOf(path))
  }
}

/** Unlinks the folders after a wipe, and removes those that it left empty. The inner one goes first. */
export const removeLinkedFolders = async (host: HostWriter): Promise<void> => {
  const targets = await Promise.all([KUBELET_LINK, DATA_LINK].map((link) => host.files.readLink(link)))
  for (const folder of targets) if (folder !== null) await host.files.removeEmpty(absolutePath(folder))
  await unlinkFolders(host)
}
