import { type HostCheckCode, type HostTraits, K3S_LAYOUT } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import {
  CONTAINERD_SUBFOLDER,
  k3sFoldersOf,
  MIN_FREE_DISK_MB,
  unmetStorageRequirements,
} from '@drover/protocol/systems'
import { faultsWithCode, type HostCheck, type HostCheckInput } from './check.ts'

/** Below `good`, there is little room for images. */
export const FREE_DISK_MB = { min: MIN_FREE_DISK_MB, good: 10_240 } as const
/** A datastore with a slower p99 fsync makes the API server slow. */
export const MAX_FSYNC_P99_US = 10_000

type Mount = NonNullable<HostTraits['mounts']>[number]

/**
 * Returns the mount that will hold the spec's `data-dir`. It is needed until k3s has run with that folder,
 * because until then the host measures the disk of the standard folder.
 */
const plannedDisk = ({ spec, role, host, measured }: HostCheckInput): Mount | undefined => {
  const { data } = k3sFoldersOf(k3sOptionsFor(spec, role, host.name))
  if (data === undefined || (data === host.own.folders.data && host.own.k3s?.wasActive === true))
    return undefined
  return measured.traits?.mounts
    ?.filter(({ point }) => point === '/' || `${data}/`.startsWith(`${point}/`))
    .toSorted((a, b) => b.point.length - a.point.length)[0]
}

export const checkDiskSpace: HostCheck = (target) => {
  const free = plannedDisk(target)?.freeMb ?? target.measured.diskFreeMb
  if (free >= FREE_DISK_MB.good) return []
  return [
    free < FREE_DISK_MB.min
      ? ['fatal', { free, need: FREE_DISK_MB.min }]
      : ['note', { free, need: FREE_DISK_MB.good }],
  ]
}

export const checkDiskLatency: HostCheck = (target) => {
  const { fsyncP99Us: us, traits } = target.measured
  if (target.role === 'agent') return []
  const disk = plannedDisk(target)
  if (us === null || (disk !== undefined && disk.point !== traits?.data?.point)) return null
  return us > MAX_FSYNC_P99_US ? [['note', { us }]] : []
}

export const checkReadOnlyFolders: HostCheck = (target) => {
  const disk = plannedDisk(target)
  const folders = target.measured.traits?.readOnly?.concat(disk?.readOnly === true ? [disk.point] : [])
  return folders?.map((folder) => ['fatal', { folder }] as const) ?? null
}

export const checkNoexec: HostCheck = (target) => {
  const disk = plannedDisk(target) ?? target.measured.traits?.data
  if (disk === undefined) return null
  return disk.noexec ? [['fatal', { point: disk.point }]] : []
}

/** On ZFS, it is common to mount another file system for containerd alone. */
const containerdDisk = (target: HostCheckInput, data: string): Mount | undefined =>
  [`${data}/${CONTAINERD_SUBFOLDER}`, `${data}/agent`]
    .flatMap((folder) => target.measured.traits?.mounts?.filter(({ point }) => point === folder) ?? [])
    .at(0) ?? plannedDisk(target)

export const checkStorage =
  (code: HostCheckCode): HostCheck =>
  (target) => {
    const { spec, role, host, measured } = target
    const options = k3sOptionsFor(spec, role, host.name)
    const { filesystem } = containerdDisk(target, k3sFoldersOf(options).data ?? K3S_LAYOUT.data) ?? measured
    if (filesystem === undefined || filesystem === '') return null
    return faultsWithCode(code, unmetStorageRequirements({ filesystem, zfs: measured.traits?.zfs }, options))
  }
