import { hostname, release } from 'node:os'
import process from 'node:process'
import type { HardwareSection } from '@drover/protocol'
import { bios, osInfo, system, type Systeminformation } from 'systeminformation'
import { withTimeoutOrNull } from './with-timeout.ts'

/**
 * Reads system, BIOS and OS details with systeminformation. The architecture is that of the running Node.js,
 * and the kernel release is read without running a program.
 */
export const readSystemDetails = async (): Promise<Pick<HardwareSection, 'system' | 'bios' | 'os'>> => {
  const [board, firmware, os] = await Promise.all([
    withTimeoutOrNull(system),
    withTimeoutOrNull(bios),
    withTimeoutOrNull(osInfo),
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

const osOf = (os: Systeminformation.OsData | null): HardwareSection['os'] => ({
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
