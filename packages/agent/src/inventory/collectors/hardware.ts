import { cpus, hostname, release, totalmem } from 'node:os'
import process from 'node:process'
import type { HardwareSection } from '@drover/protocol'
import type * as typed from 'systeminformation'
import { bios, blockDevices, cpu, diskLayout, mem, osInfo, system } from 'systeminformation/linux'
import { withTimeoutOrNull } from '../collector.ts'
import { MIB } from '../../core/disk-space.ts'

type Disk = HardwareSection['disks'][number]
type BlockDevice = Awaited<ReturnType<typeof blockDevices>>[number]
type DiskLayout = Awaited<ReturnType<typeof diskLayout>>[number]
// The entry for Linux declares these three as `any`.
type OsInfo = Awaited<ReturnType<typeof typed.osInfo>>
type SystemInfo = Awaited<ReturnType<typeof typed.system>>
type CpuInfo = Awaited<ReturnType<typeof typed.cpu>>

const PSEUDO_DISK_PATTERN = /^(?:loop|ram|zram|fd|sr|nbd)\d/

/**
 * Lists the host's disks, without partitions. blockDevices finds all of them (diskLayout misses virtio
 * disks), and diskLayout adds the model and type.
 */
const readDisks = async (): Promise<Disk[]> => {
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

const diskOf = (device: BlockDevice, layout: DiskLayout | undefined): Disk => ({
  device: device.name.slice(0, 128),
  type: typeOf(device, layout).slice(0, 128),
  sizeMb: Math.floor(device.size / MIB),
  model: (layout?.name ?? device.model).slice(0, 128),
})

/**
 * Returns a disk's type, or `virtual` for a virtio or Xen disk. A virtio disk reports itself as rotational,
 * and the guest can't see the real medium.
 */
const typeOf = (device: BlockDevice, layout: DiskLayout | undefined): string => {
  if (/^(?:vd|xvd)/.test(device.name)) return 'virtual'
  return layout?.type ?? device.physical
}

/**
 * Reads system, BIOS and OS details with systeminformation. The architecture is that of the running Node.js,
 * and the kernel release is read without running a program.
 */
const readSystemDetails = async (): Promise<Pick<HardwareSection, 'system' | 'bios' | 'os'>> => {
  const [board, firmware, os] = await Promise.all([
    withTimeoutOrNull<SystemInfo>(system),
    withTimeoutOrNull(bios),
    withTimeoutOrNull<OsInfo>(osInfo),
  ])
  return {
    system: {
      manufacturer: cleanField(board?.manufacturer),
      model: cleanField(board?.model),
      uuid: cleanField(board?.uuid),
      virtual: board?.virtual ?? false,
    },
    bios: { vendor: cleanField(firmware?.vendor), version: cleanField(firmware?.version) },
    os: osOf(os),
  }
}

const osOf = (os: OsInfo | null): HardwareSection['os'] => ({
  distro: cleanField(os?.distro),
  release: cleanField(os?.release),
  codename: cleanField(os?.codename),
  kernel: cleanField(release()),
  arch: process.arch === 'arm64' ? 'arm64' : 'amd64',
  hostname: cleanField(hostname()),
})

/** systeminformation reports an unknown value as a dash. */
const cleanField = (text: string | undefined): string =>
  text === undefined || text === '-' ? '' : text.trim().slice(0, 128)

/**
 * Collects CPU, memory, disk, BIOS, system and OS details. Values that time out are left empty, except the
 * CPU count and memory size, which fall back to the kernel's.
 */
export const collectHardware = async (): Promise<HardwareSection> => {
  const [machine, processor, memory, disks] = await Promise.all([
    readSystemDetails(),
    withTimeoutOrNull<CpuInfo>(cpu),
    withTimeoutOrNull(mem),
    readDisks(),
  ])
  const brand = [processor?.manufacturer, processor?.brand]
    .filter((word) => word !== undefined && word !== '')
    .join(' ')
  return {
    ...machine,
    cpu: {
      brand: brand.slice(0, 128),
      cores: processor?.cores ?? cpus().length,
      physicalCores: processor?.physicalCores ?? 0,
    },
    memoryMb: Math.floor((memory?.total ?? totalmem()) / MIB),
    disks,
  }
}
