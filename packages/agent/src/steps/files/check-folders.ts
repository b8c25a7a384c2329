import { K3S_LAYOUT, type StepParams } from '@drover/protocol'
import { KUBELET_FOLDER, unusableFolderReason } from '@drover/protocol/systems'
import { isSystemOrHomeFolder, k3sEntryMatcher } from '../../core/k3s/install/folder-contents.ts'
import { isInsideFolder } from '../../core/k3s/install/leftovers.ts'
import { findMissingMount } from '../../core/k3s/install/mount-drop-in.ts'
import type { HostReader } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath, parentFolderOf } from '../../host/path.ts'
import { readConfiguredFlags } from '../../host/read/k3s-settings.ts'
import { DATA_LINK } from '../../host/read/k3s-folders.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'

type Params = StepParams<'folders.link'>

/** Resolves the symlinks in a path that may not exist yet. */
export const resolvePath = async (host: HostReader, path: AbsolutePath): Promise<AbsolutePath> =>
  (await host.files.realPath(path)) ??
  joinPath(await resolvePath(host, parentFolderOf(path)), path.slice(path.lastIndexOf('/') + 1))

const checkLocation = async (host: HostReader, folder: string): Promise<string | null> => {
  const why = unusableFolderReason(folder)
  if (why !== undefined) return `${folder} ${why}`
  const real = await resolvePath(host, absolutePath(folder))
  if (isSystemOrHomeFolder(real, (await host.files.text(absolutePath('/etc/passwd'))) ?? ''))
    return `${folder} is a home folder or leads to a system folder: name a folder of its own, such as ${folder}/k3s`
  if (![undefined, 'folder'].includes((await host.files.stat(real))?.kind)) return `${folder} isn't a folder`
  const fstab = (await host.files.text(absolutePath('/etc/fstab'))) ?? ''
  const point = findMissingMount(fstab, await host.kernel.mounts(), real)
  return point === undefined ? null : `the disk of ${folder} isn't mounted: run sudo mount ${point}`
}

/** The entries that users or Drover may create in a data folder before k3s first starts. */
const PREPARED_ENTRIES: Readonly<Record<string, readonly string[]>> = {
  '': ['agent', 'data', 'server', 'storage'],
  '/agent': ['containerd', 'etc', 'images'],
  '/server': ['manifests', 'static', 'logs'],
}

/** Lists the entries in a new host's data folder that belong to the user or to an earlier cluster. */
const foreignDataEntries = async (host: HostReader, data: string): Promise<readonly string[]> => {
  const found: string[] = []
  for (const sub of ['', '/agent', '/server', '/data', '/storage']) {
    const isExpected = (name: string): boolean =>
      PREPARED_ENTRIES[sub]?.includes(name) ?? k3sEntryMatcher(`${K3S_LAYOUT.data}${sub}`)?.(name) === true
    const names = (await host.files.list(absolutePath(`${data}${sub}`))) ?? []
    found.push(...names.filter((name) => !isExpected(name)).map((name) => `${data}${sub}/${name}`))
  }
  return found
}

const foreignKubeletEntries = async (host: HostReader, kubelet: string): Promise<readonly string[]> =>
  ((await host.files.list(absolutePath(kubelet))) ?? [])
    .filter((name) => k3sEntryMatcher(KUBELET_FOLDER)?.(name) !== true)
    .map((name) => `${kubelet}/${name}`)

/** One of the two folders may be inside the other. */
const checkNewFolders = async (host: HostReader, { data, kubelet }: Params): Promise<string | null> => {
  const entries = [
    ...(data === undefined ? [] : await foreignDataEntries(host, data)),
    ...(kubelet === undefined || kubelet === data ? [] : await foreignKubeletEntries(host, kubelet)),
  ].filter(
    (path) =>
      !path.endsWith('/lost+found') && ![data, kubelet].some((own) => `${own ?? ''}/`.startsWith(`${path}/`)),
  )
  return entries.length === 0
    ? null
    : `the folder isn't empty (${entries.slice(0, 5).join(', ')}): name an empty or new folder, or move these away`
}

const checkUsedFolder = async (host: HostReader, { data }: Params): Promise<string | null> =>
  data === undefined || (await host.files.realPath(absolutePath(data))) !== null
    ? null
    : `${data} is missing, and k3s has its data there: mount its disk`

/** Returns a path below /var/lib/rancher/k3s that k3s needs and wouldn't find in its data folder. */
const findPathInUse = async (host: HostReader, data: string): Promise<string | undefined> => {
  const { data: standard } = K3S_LAYOUT
  const volumes = (await host.files.list(joinPath(HOST_PATHS.data, 'storage'))) ?? []
  const named = (await readConfiguredFlags(host)).flatMap(
    ([, value]) => /\/var\/lib\/rancher\/k3s(?:\/[\w-][\w.-]*)+/.exec(value) ?? [],
  )
  const programs = (await host.kernel.processes())
    .filter(({ exe, contained }) => contained !== true && isInsideFolder(exe, standard))
    .map(({ exe }) => exe)
  const has = (path: string): Promise<boolean> => host.files.has(absolutePath(path))
  for (const path of [...volumes.map((name) => `${standard}/storage/${name}`), ...named, ...programs])
    if ((await has(path)) && !(await has(`${data}${path.slice(standard.length)}`))) return path
  return undefined
}

/** True if /var/lib/rancher/k3s exists, and neither leads to the data folder nor is Drover's link. */
export const isStandardPathTaken = async (host: HostReader, data: string): Promise<boolean> => {
  if (!(await host.files.has(HOST_PATHS.data))) return false
  const target = await host.files.readLink(HOST_PATHS.data)
  if (target !== null && [data, await host.files.readLink(DATA_LINK)].includes(target)) return false
  return (await resolvePath(host, HOST_PATHS.data)) !== (await resolvePath(host, absolutePath(data)))
}

const checkStandardPath = async (host: HostReader, { data }: Params): Promise<string | null> => {
  if (data === undefined || !(await isStandardPathTaken(host, data))) return null
  const must = `${K3S_LAYOUT.data} must become a link to ${data}`
  const point = (await host.kernel.mounts()).find((one) => `${one}/`.startsWith(`${K3S_LAYOUT.data}/`))
  if (point !== undefined) return `${must}, but ${point} is a mount: unmount it, or leave out data-dir`
  const used = await findPathInUse(host, data)
  return used === undefined
    ? null
    : `${must}, but ${used} is in use: copy it to ${data}${used.slice(K3S_LAYOUT.data.length)} with cp -a`
}

/** Returns why the host can't use these folders, or null. */
export const findFolderObstacle = async (host: HostReader, params: Params): Promise<string | null> => {
  for (const folder of [params.data, params.kubelet]) {
    const obstacle = folder === undefined ? null : await checkLocation(host, folder)
    if (obstacle !== null) return obstacle
  }
  const isInUse = params.adopts === true || (await host.files.has(HOST_PATHS.wasActive))
  return (
    (await (isInUse ? checkUsedFolder : checkNewFolders)(host, params)) ?? checkStandardPath(host, params)
  )
}
