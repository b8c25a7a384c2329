import { cpus, totalmem } from 'node:os'
import type { HardwareSection } from '@drover/protocol'
import { cpu, mem } from 'systeminformation'
import { readDisks } from '../read-disks.ts'
import { readSystemDetails } from '../read-machine.ts'
import { withTimeoutOrNull } from '../with-timeout.ts'
import { MIB } from '../../core/disk-space.ts'

/**
 * Collects CPU, memory, disk, BIOS, system and OS details. Values that time out are left empty, except the
 * CPU count and memory size, which fall back to the kernel's.
 */
export const collectHardware = async (): Promise<HardwareSection> => {
  const [machine, processor, memory, disks] = await Promise.all([
    readSystemDetails(),
    withTimeoutOrNull(cpu),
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
