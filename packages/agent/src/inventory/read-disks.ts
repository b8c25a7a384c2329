import type { HardwareSection } from '@drover/protocol'
import { blockDevices, diskLayout, type Systeminformation } from 'systeminformation'
import { withTimeoutOrNull } from './with-timeout.ts'
import { MIB } from '../core/disk-space.ts'

type Disk = HardwareSection['disks'][number]
const PSEUDO_DISK_PATTERN = /^(?:loop|ram|zram|fd|sr|nbd)\d/

/**
 * Lists the host's disks, without partitions. blockDevices finds all of them (diskLayout misses virtio
 * disks), and diskLayout adds the model and type.
 */
export const readDisks = async (): Promise<Disk[]> => {
  const [devices, layout] = await Promise.all([
    withTimeoutOrNull(blockDevices),
    withTimeoutOrNull(diskLayout),
  ])
  return (devices ?? [])
    .filter((device) => device.type === 'disk' && !PSEUDO_DISK_PATTERN.test(device.name))
    .slice(0, 128)
    .map((device) =>
      diskOf(
        device,
        layout?.find((one) => one.device === device.device || one.device === `/dev/${device.name}`),
      ),
    )
}

const diskOf = (
  device: Systeminformation.BlockDevicesData,
  layout: Systeminformation.DiskLayoutData | undefined,
): Disk => ({
  device: device.name.slice(0, 128),
  type: typeOf(device, layout).slice(0, 128),
  sizeMb: Math.floor(device.size / MIB),
  model: (layout?.name ?? device.model).slice(0, 128),
})

/**
 * Returns a disk's type, or `virtual` for a virtio or Xen disk. A virtio disk reports itself as rotational,
 * and the guest can't see the real medium.
 */
const typeOf = (
  device: Systeminformation.BlockDevicesData,
  layout: Systeminformation.DiskLayoutData | undefined,
): string => {
  if (/^(?:vd|xvd)/.test(device.name)) return 'virtual'
  return layout?.type ?? device.physical
}
