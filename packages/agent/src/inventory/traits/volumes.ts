import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { HostTraits } from '@drover/protocol'
import type { CollectorContext } from '../collector.ts'

/**
 * Matches the folder of a local-path volume, which is named after its UID, namespace and
 * PersistentVolumeClaim.
 */
const VOLUME_FOLDER_PATTERN = /^pvc-[0-9a-f-]{36}_([^_]+)_(.+)$/
const MAX_NAMES = 32

const isNonEmpty = async (folder: string): Promise<boolean> => (await readdir(folder)).length > 0

const nameOf = (folder: string): string => {
  const [, namespace, claim] = VOLUME_FOLDER_PATTERN.exec(folder) ?? []
  return (claim === undefined ? folder : `${namespace ?? ''}/${claim}`).slice(0, 200)
}

/**
 * Lists the local-path volumes whose data would be lost with this host's k3s. Folders named by a custom path
 * pattern count too, but empty folders don't.
 */
export const readLocalPathVolumes = async ({
  data,
}: CollectorContext): Promise<NonNullable<HostTraits['volumes']>> => {
  const storage = join(data, 'storage')
  const entries = await readdir(storage, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)
  const filled = await Promise.all(folders.map((folder) => isNonEmpty(join(storage, folder))))
  const names = folders.filter((_, at) => filled[at]).map(nameOf)
  return { count: names.length, names: names.toSorted().slice(0, MAX_NAMES) }
}
