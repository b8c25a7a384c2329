import { parseEtcdQuotaMb } from '@drover/protocol/etcd'
import { MIB } from '../../core/disk-space.ts'
import type { EtcdStatus } from '../../core/parse/etcd/status.ts'
import type { HostReader } from '../host.ts'
import { joinPath } from '../path.ts'
import { DATASTORE_PATHS } from './datastore.ts'

type Host = Pick<HostReader, 'files' | 'etcd'>

/** k3s writes this file each time that it starts etcd. */
const ETCD_CONFIG = joinPath(DATASTORE_PATHS.etcd, 'config')
export const ETCD_DATABASE = joinPath(DATASTORE_PATHS.member, 'snap', 'db')

/** etcd raises its alarm when a request would pass the quota, and a request may have 1.5 MB. */
const MAX_REQUEST_MB = 2

/** Reads the quota that etcd was last started with. Before 3.6, its status doesn't have it. */
export const readEtcdQuotaMb = async ({ files }: Host): Promise<number> =>
  parseEtcdQuotaMb((await files.text(ETCD_CONFIG)) ?? '')

const acceptsWrites = (status: EtcdStatus | null, quotaMb: number): boolean =>
  status !== null &&
  status.leader !== null &&
  status.space.full.length === 0 &&
  status.space.disk < quotaMb * MIB

/**
 * Returns the member's size and quota if it has reached that quota, and otherwise null. The file is up to 16
 * MB larger than the size that counts, so etcd's own figure is used when it responds.
 */
export const readFullEtcd = async (host: Host): Promise<{ sizeMb: number; quotaMb: number } | null> => {
  const file = await host.files.stat(ETCD_DATABASE)
  if (file === null) return null
  const quotaMb = await readEtcdQuotaMb(host)
  const isAtQuota = (bytes: number): boolean => bytes / MIB >= quotaMb - MAX_REQUEST_MB
  if (!isAtQuota(file.bytes)) return null
  const status = await host.etcd.status()
  const bytes = status?.space.disk ?? file.bytes
  return isAtQuota(bytes) && !acceptsWrites(status, quotaMb)
    ? { sizeMb: Math.round(bytes / MIB), quotaMb }
    : null
}
