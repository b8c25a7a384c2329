import { K3S } from '@drover/protocol'
import { PEOPLES_PLACES, PLACES, isSomebodys, writtenIn } from '../../core/k3s/places.ts'
import { isBelow, K3S_FOLDERS, type Whereabouts } from '../../core/k3s/remains.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'

/** The files that k3s wrote in its directories, and the user's links, mounts and files, which must stay. */
export type Found = { readonly gone: readonly AbsolutePath[]; readonly stays: readonly string[] }

type Look = {
  readonly host: HostReader
  readonly mounts: readonly string[]
  /** The k3s directories that are symlinks. */
  readonly links: readonly string[]
  readonly gone: AbsolutePath[]
  readonly stays: string[]
}

/** The k3s directories on this host that a user may have moved elsewhere. */
const placesOf = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const server = absolutePath(`${K3S.data}/server`)
  const aside = ((await host.files.list(server)) ?? []).filter((name) => name.startsWith('db.'))
  const known = [...Object.keys(PLACES).filter((place) => !place.includes('*')), ...PEOPLES_PLACES]
  return [...known.map(absolutePath), ...aside.map((name) => below(server, name))]
}

const linkedPlaces = async (host: HostReader): Promise<readonly AbsolutePath[]> => {
  const places = await placesOf(host)
  const stats = await Promise.all(places.map((path) => host.files.stat(path)))
  return places.filter((_, index) => stats[index]?.kind === 'link')
}

/** Resolves the real paths of relocated k3s directories. */
export const readWhereabouts = async (host: HostReader): Promise<Whereabouts> => {
  const places = await placesOf(host)
  const reals = await Promise.all(places.map((path) => host.files.realPath(path)))
  return places.flatMap((path, index) => {
    const real = reals[index] ?? path
    return real === path ? [] : [[path, real] as const]
  })
}

/** Returns a message for each k3s directory that is a symlink to a system or home directory. */
export const misledPlaces = async (host: HostReader): Promise<readonly string[]> => {
  const passwd = (await host.files.text(absolutePath('/etc/passwd'))) ?? ''
  const links = await linkedPlaces(host)
  const targets = await Promise.all(links.map((path) => host.files.realPath(path)))
  return links.flatMap((path, index) => {
    const target = targets[index] ?? null
    return target !== null && isSomebodys(target, passwd)
      ? [`${path} is a link to ${target}, which isn't a folder of k3s alone`]
      : []
  })
}

/** Selects only the entries that k3s is known to write in this directory. All others stay. */
const lookByName = async (look: Look, folder: AbsolutePath): Promise<void> => {
  const isWritten = writtenIn(folder) ?? (() => false)
  for (const name of (await look.host.files.list(folder)) ?? []) {
    const path = below(folder, name)
    if (isWritten(name)) await lookAt(look, path, true)
    else if (name !== 'lost+found') look.stays.push(path)
  }
}

const lookAtLink = async (look: Look, path: AbsolutePath): Promise<void> => {
  // k3s's own symlinks, such as data/current, aren't relocated directories.
  if (look.links.includes(path)) await lookByName(look, path)
  if (path in PLACES) look.stays.push(path)
  else look.gone.push(path)
}

const lookWithin = async (look: Look, path: AbsolutePath, isShared: boolean): Promise<void> => {
  for (const name of (await look.host.files.list(path)) ?? [])
    if (name !== 'lost+found') await lookAt(look, below(path, name), isShared)
}

const lookAtMount = async (look: Look, path: AbsolutePath, isShared: boolean): Promise<void> => {
  look.stays.push(path)
  if (writtenIn(path) !== null) await lookWithin(look, path, isShared)
}

const lookAtFolder = async (look: Look, path: AbsolutePath, isShared: boolean): Promise<void> => {
  const { host, mounts, links, gone } = look
  const real = (await host.files.realPath(path)) ?? path
  if (mounts.includes(real)) return lookAtMount(look, path, isShared)
  const isEmpty = (await host.files.list(path))?.length === 0
  if (isShared && !isEmpty && writtenIn(path) !== null) return lookByName(look, path)
  const holds = mounts.some((point) => isBelow(point, real)) || links.some((link) => isBelow(link, path))
  if (holds) await lookWithin(look, path, isShared)
  else gone.push(path)
}

const isPeoples = async ({ host, mounts }: Look, path: AbsolutePath): Promise<boolean> => {
  if (!PEOPLES_PLACES.includes(path)) return false
  return (
    (await host.files.readLink(path)) !== null || mounts.includes((await host.files.realPath(path)) ?? '')
  )
}

/** `isShared` means that the path is behind a symlink, where unrelated files may be. */
const lookAt = async (look: Look, path: AbsolutePath, isShared: boolean): Promise<void> => {
  const stat = await look.host.files.stat(path)
  if (stat === null) return
  if (await isPeoples(look, path)) look.stays.push(path)
  else if (stat.kind === 'link') await lookAtLink(look, path)
  else if (stat.kind === 'folder') await lookAtFolder(look, path, isShared)
  else look.gone.push(path)
}

/** Scans k3s directories, by default all of them, without changing anything. */
export const findWritten = async (
  host: HostReader,
  folders: readonly string[] = K3S_FOLDERS,
): Promise<Found> => {
  const look = {
    host,
    mounts: await host.kernel.mounts(),
    links: await linkedPlaces(host),
    gone: [],
    stays: [],
  }
  for (const folder of folders) await lookAt(look, absolutePath(folder), false)
  return look
}

/** Removing files can leave their parents empty, so the scan repeats up to this depth. */
const ROUNDS = 8

/**
 * Removes the files that k3s wrote in its directories and returns their paths. Mounts, symlinks and the
 * user's files stay.
 */
export const removeWritten = async (
  host: HostWriter,
  folders: readonly string[] = K3S_FOLDERS,
): Promise<readonly string[]> => {
  const removed: string[] = []
  for (let round = 0; round < ROUNDS; round += 1) {
    const { gone } = await findWritten(host, folders)
    if (gone.length === 0) break
    for (const path of gone) await host.files.removeTree(path)
    removed.push(...gone)
  }
  return removed
}
