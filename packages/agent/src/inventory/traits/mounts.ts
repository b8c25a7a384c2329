import { realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type HostTraits, K3S, unitFileOf } from '@drover/protocol'
import { mountOf } from '../../core/parse/mount-info.ts'
import type { CollectorTools } from '../collector.ts'
import { nearest } from '../read-data-disk.ts'
import { readText } from '../read-text.ts'

const mountinfo = async (): Promise<string> => (await readText('/proc/self/mountinfo')) ?? ''

/** The folders that receive k3s's binary, units and config. */
const FOLDERS = [dirname(K3S.binary), dirname(unitFileOf('server')), '/etc/rancher']

export const readReadOnly = async (): Promise<string[] | null> => {
  const info = await mountinfo()
  if (info === '') return null
  const read = await Promise.all(
    FOLDERS.map(async (folder) => {
      const mount = mountOf(info, await realpath((await nearest(folder)).path))
      return mount?.options.includes('ro') === true ? [folder] : []
    }),
  )
  return read.flat()
}

export const readDataMount = async ({
  data,
}: CollectorTools): Promise<NonNullable<HostTraits['data']> | null> => {
  const mount = mountOf(await mountinfo(), await realpath((await nearest(data)).path))
  return mount === null
    ? null
    : { point: mount.point.slice(0, 200), noexec: mount.options.includes('noexec') }
}
