import { realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type HostTraits, K3S_LAYOUT, k3sUnitFileOf } from '@drover/protocol'
import { findMountOfPath } from '../../core/parse/linux/mount-info.ts'
import type { CollectorContext } from '../collector.ts'
import { nearestExistingPath } from '../read-data-disk.ts'
import { readText } from '../read-text.ts'

const mountinfo = async (): Promise<string> => (await readText('/proc/self/mountinfo')) ?? ''

/** The folders that receive k3s's binary, units and config. */
const FOLDERS = [dirname(K3S_LAYOUT.binary), dirname(k3sUnitFileOf('server')), '/etc/rancher']

export const findReadOnlyInstallFolders = async (): Promise<string[] | null> => {
  const info = await mountinfo()
  if (info === '') return null
  const read = await Promise.all(
    FOLDERS.map(async (folder) => {
      const mount = findMountOfPath(info, await realpath((await nearestExistingPath(folder)).path))
      return mount?.options.includes('ro') === true ? [folder] : []
    }),
  )
  return read.flat()
}

export const readDataMount = async ({
  data,
}: CollectorContext): Promise<NonNullable<HostTraits['data']> | null> => {
  const mount = findMountOfPath(await mountinfo(), await realpath((await nearestExistingPath(data)).path))
  return mount === null
    ? null
    : { point: mount.point.slice(0, 200), noexec: mount.options.includes('noexec') }
}
