import { optionsFor } from '../../../spec/options.ts'
import type { Check } from './check.ts'

/**
 * Below `least`, k3s soon fails: its binary unpacks to a few hundred MB and the kubelet evicts pods on a full
 * disk. Below `good`, there is little room for images.
 */
export const DISK_MB = { least: 2_048, good: 10_240 } as const
/** A datastore with a slower p99 fsync makes the API server slow. */
export const FSYNC_US = 10_000

export const checkSpace: Check = ({ measured: { diskFreeMb: free } }) => {
  if (free >= DISK_MB.good) return []
  return [
    free < DISK_MB.least ? ['fatal', { free, need: DISK_MB.least }] : ['note', { free, need: DISK_MB.good }],
  ]
}

export const checkLatency: Check = ({ role, measured: { fsyncP99Us: us } }) => {
  if (role === 'agent') return []
  if (us === null) return null
  return us > FSYNC_US ? [['note', { us }]] : []
}

export const checkReadOnly: Check = ({ measured: { traits } }) =>
  traits?.readOnly?.map((folder) => ['fatal', { folder }] as const) ?? null

export const checkNoexec: Check = ({ measured: { traits } }) => {
  if (traits?.data === undefined) return null
  return traits.data.noexec ? [['fatal', { point: traits.data.point }]] : []
}

/** File systems that can't back containerd's overlayfs snapshotter. */
const NO_OVERLAY = /^(?:overlay|nfs|cifs|smb|9p|vfat|exfat|fuse|ecryptfs)/

export const checkFilesystem: Check = ({ measured: { filesystem }, spec, role }) => {
  if (filesystem === undefined || filesystem === '') return null
  const snapshotter = optionsFor(spec, role)['snapshotter'] ?? 'overlayfs'
  return snapshotter === 'overlayfs' && NO_OVERLAY.test(filesystem) ? [['fatal', { filesystem }]] : []
}
