import { k3sOptionsFor } from '@drover/protocol/spec'
import type { HostCheck } from './check.ts'

/**
 * Below `least`, k3s soon fails: its binary unpacks to a few hundred MB and the kubelet evicts pods on a full
 * disk. Below `good`, there is little room for images.
 */
export const FREE_DISK_MB = { least: 2_048, good: 10_240 } as const
/** A datastore with a slower p99 fsync makes the API server slow. */
export const MAX_FSYNC_P99_US = 10_000

export const checkDiskSpace: HostCheck = ({ measured: { diskFreeMb: free } }) => {
  if (free >= FREE_DISK_MB.good) return []
  return [
    free < FREE_DISK_MB.least
      ? ['fatal', { free, need: FREE_DISK_MB.least }]
      : ['note', { free, need: FREE_DISK_MB.good }],
  ]
}

export const checkDiskLatency: HostCheck = ({ role, measured: { fsyncP99Us: us } }) => {
  if (role === 'agent') return []
  if (us === null) return null
  return us > MAX_FSYNC_P99_US ? [['note', { us }]] : []
}

export const checkReadOnlyFolders: HostCheck = ({ measured: { traits } }) =>
  traits?.readOnly?.map((folder) => ['fatal', { folder }] as const) ?? null

export const checkNoexec: HostCheck = ({ measured: { traits } }) => {
  if (traits?.data === undefined) return null
  return traits.data.noexec ? [['fatal', { point: traits.data.point }]] : []
}

/** File systems that can't back containerd's overlayfs snapshotter. */
const NO_OVERLAY = /^(?:overlay|nfs|cifs|smb|9p|vfat|exfat|fuse|ecryptfs)/

export const checkFilesystem: HostCheck = ({ measured: { filesystem }, spec, role }) => {
  if (filesystem === undefined || filesystem === '') return null
  const snapshotter = k3sOptionsFor(spec, role)['snapshotter'] ?? 'overlayfs'
  return snapshotter === 'overlayfs' && NO_OVERLAY.test(filesystem) ? [['fatal', { filesystem }]] : []
}
