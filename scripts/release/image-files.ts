import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { TarEntry } from '@drover/protocol/node'
import { formatNotices, NOTICES_FILE } from '../package/notices.ts'
import { readReleaseEntries } from '../package/release-folder.ts'
import type { Arch } from '../package/arches.ts'
import { findSystemLibraries, SYSTEM_LICENSE_TEXTS } from './system-libraries.ts'

export const IMAGE_USER = 65_532
export const IMAGE_RELEASE = '/opt/drover'
export const IMAGE_DATA = '/var/lib/drover-coordinator'

const folder = (path: string, mode = 0o755): TarEntry => ({
  path: `${path}/`,
  mode,
  content: new Uint8Array(),
})
const text = (path: string, content: string): TarEntry => ({
  path,
  mode: 0o644,
  content: Buffer.from(content),
})
const copy = (path: string, from: string, mode: number): TarEntry => ({
  path,
  mode,
  content: readFileSync(from),
})

const parentsOf = (path: string): readonly string[] =>
  dirname(path) === '.' ? [] : [dirname(path), ...parentsOf(dirname(path))]

/** Adds the missing parent folders, and sorts the entries. */
const layerOf = (entries: readonly TarEntry[]): readonly TarEntry[] => {
  const parents = entries.flatMap(({ path }) => parentsOf(path)).map((path) => folder(path))
  const byPath = new Map([...parents, ...entries].map((entry) => [entry.path, entry]))
  return [...byPath.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1))
}

/** The least that Node needs of a Linux system. It has no CA certificates, because Node has its own. */
const systemLayer = (arch: Arch): readonly TarEntry[] => {
  const libraries = findSystemLibraries(arch)
  const id = String(IMAGE_USER)
  return layerOf([
    ...libraries.flatMap(({ files }) => Object.entries(files)).map(([path, from]) => copy(path, from, 0o755)),
    ...SYSTEM_LICENSE_TEXTS.map((path) => copy(path.slice(1), path, 0o644)),
    text(`usr/share/doc/${NOTICES_FILE}`, formatNotices(libraries.map(({ component }) => component))),
    text('etc/passwd', `root:x:0:0::/tmp:/nonexistent\ndrover:x:${id}:${id}::/tmp:/nonexistent\n`),
    text('etc/group', `root:x:0:\ndrover:x:${id}:\n`),
    text('etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n'),
    folder('tmp', 0o1777),
    // A new named volume gets the owner and mode of this folder.
    { ...folder(IMAGE_DATA.slice(1), 0o700), owner: IMAGE_USER },
  ])
}

/** Returns the files of the image's layers. Node has a layer of its own, which most upgrades can reuse. */
export const imageLayers = (root: string, arch: Arch, release: string): readonly (readonly TarEntry[])[] => {
  const files = readReleaseEntries(release, IMAGE_RELEASE.slice(1))
  const isNode = ({ path }: TarEntry): boolean => `/${path}` === `${IMAGE_RELEASE}/node`
  const commands = ['bin/sh', 'usr/local/bin/drover', 'usr/local/bin/drover-coordinator'].map((path) =>
    copy(path, join(root, 'deploy/container', basename(path)), 0o755),
  )
  return [
    systemLayer(arch),
    layerOf(files.filter(isNode)),
    layerOf([...files.filter((file) => !isNode(file)), ...commands]),
  ]
}
