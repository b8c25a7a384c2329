import { DroverError, K3S_LAYOUT } from '@drover/protocol'
import { MOUNT_DROP_INS } from '@drover/protocol/systems'
import { renderMountDropIn } from '../../core/k3s/install/mount-drop-in.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { DATA_LINK, KUBELET_LINK, readLinkedFolders } from '../../host/read/k3s-folders.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { findFolderObstacle, isStandardPathTaken, resolvePath } from '../files/check-folders.ts'
import { unlinkFolders } from '../files/remove-files.ts'
import { absentFolders, restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'folders.link'>

const DROP_INS = MOUNT_DROP_INS.map(absolutePath)

const foldersOf = ({ params: { data, kubelet } }: Context): readonly AbsolutePath[] =>
  [data, kubelet].flatMap((folder) => (folder === undefined ? [] : [absolutePath(folder)]))

/** The path to which an existing /var/lib/rancher/k3s is moved. */
const oldFolderOf = ({ order }: Context): AbsolutePath =>
  absolutePath(`${K3S_LAYOUT.data}.before-${order.id}`)

const isLinked = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const { data, kubelet } = await readLinkedFolders(host)
  return data === params.data && kubelet === params.kubelet
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  if (await isLinked(host, context)) return { is: 'satisfied', message: 'the folders are linked' }
  const obstacle = await findFolderObstacle(host, context.params)
  return obstacle === null
    ? { is: 'needed', message: "the folders aren't linked" }
    : blocked('k3s.folder', obstacle)
}

const note: StepModule<'folders.link'>['note'] = async (host, context) => {
  const isFolder = (await host.files.stat(HOST_PATHS.data))?.kind === 'folder'
  const paths = [...DROP_INS, KUBELET_LINK, DATA_LINK, ...(isFolder ? [] : [HOST_PATHS.data])]
  const saved = await saveFiles(host, context.order, paths)
  const inside = foldersOf(context).map((folder) => joinPath(folder, 'any'))
  return { ...saved, folders: [...(await absentFolders(host, [...inside, ...paths]))] }
}

const linkDataFolder = async (host: HostWriter, context: Context, data: string): Promise<void> => {
  if ((await isStandardPathTaken(host, data)) && !(await host.files.removeEmpty(HOST_PATHS.data))) {
    context.reportProgress(`keeping the unused ${K3S_LAYOUT.data} as ${oldFolderOf(context)}`)
    await host.files.rename(HOST_PATHS.data, oldFolderOf(context))
  }
  await host.files.symlink(data, DATA_LINK)
  if (!(await host.files.has(HOST_PATHS.data))) await host.files.symlink(data, HOST_PATHS.data)
}

/** The links come last, because they mark the step as done. */
const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { data, kubelet } = context.params
  if ((await host.files.readLink(DATA_LINK)) !== data) await unlinkFolders(host)
  const folders = await Promise.all(foldersOf(context).map((folder) => resolvePath(host, folder)))
  for (const folder of folders) await host.files.makeFolder(folder, 0o755)
  const text = renderMountDropIn(folders, await host.kernel.mounts())
  for (const path of folders.length === 0 ? [] : DROP_INS) await host.files.write(path, text, 0o644)
  await host.units.reload()
  await (kubelet === undefined ? host.files.remove(KUBELET_LINK) : host.files.symlink(kubelet, KUBELET_LINK))
  if (data !== undefined) await linkDataFolder(host, context, data)
  return null
}

/** Prepares the host for another `data-dir` or kubelet `root-dir`. Moves no data. */
export const foldersLinkStep: StepModule<'folders.link'> = {
  check,
  note,
  apply,
  verify: async (host, context) => {
    if (await isLinked(host, context)) return {}
    throw new DroverError('k3s.folder', `${K3S_LAYOUT.data} changed while it was linked`)
  },
  undo: async (host, context, notes) => {
    await unlinkFolders(host)
    if (await host.files.has(oldFolderOf(context)))
      await host.files.rename(oldFolderOf(context), HOST_PATHS.data)
    await restoreFiles(host, SavedFilesSchema.parse(notes))
    await host.units.reload()
  },
}
