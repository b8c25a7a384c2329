import { realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type HostTraits, k3sUnitFileOf } from '@drover/protocol'
import { findMountOfPath, unescapeOctal } from '@drover/protocol/systems'
import type { CollectorContext } from '../collector.ts'
import { nearestExistingPath } from '../read-data-disk.ts'
import { readText } from '../read-files.ts'
import { k3sPrograms } from '../../host/read/k3s-markers.ts'
import { absolutePath } from '../../host/path.ts'
import { MIB } from '../../core/disk-space.ts'

const mountinfo = async (): Promise<string> => (await readText('/proc/self/mountinfo')) ?? ''

export const readBinFolder = async ({ host }: CollectorContext): Promise<'/opt/bin' | null> => {
  const { folder } = k3sPrograms(host)
  return folder === '/opt/bin' ? folder : null
}

/** Checks the folders that receive k3s's binary, units and config. */
export const findReadOnlyInstallFolders = async ({ host }: CollectorContext): Promise<string[] | null> => {
  const info = await mountinfo()
  if (info === '') return null
  const read = await Promise.all(
    [k3sPrograms(host).folder, dirname(k3sUnitFileOf('server')), '/etc/rancher'].map(async (folder) => {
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

const SYSTEM_MOUNT =
  /^\/(?:boot|dev|proc|run|snap|sys|var\/lib\/(?:docker|containers))(?:\/|$)|\/(?:pods|plugins)\//

/** Lists the mounts that could hold a data folder. */
export const readDiskMounts = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['mounts']>> => {
  const info = await mountinfo()
  const points = new Set(info.split('\n').map((line) => unescapeOctal(line.split(' ')[4] ?? '')))
  const mounts = [...points]
    .filter((point) => point !== '' && point.length <= 200 && !SYSTEM_MOUNT.test(point))
    .flatMap((point) => findMountOfPath(info, point) ?? [])
    .slice(0, 32)
  return Promise.all(
    mounts.map(async ({ point, filesystem, options }) => ({
      point,
      filesystem: filesystem.slice(0, 32),
      // A network or automatic mount may hang, and isn't for k3s's data anyway.
      freeMb: /^(?:autofs|nfs|cifs|smb|fuse|9p|ceph)/.test(filesystem)
        ? 0
        : Math.floor((await host.files.freeBytes(absolutePath(point)).catch(() => 0)) / MIB),
      noexec: options.includes('noexec'),
      readOnly: options.includes('ro'),
    })),
  )
}
