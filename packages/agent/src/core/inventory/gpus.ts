import { GPU_VENDORS, type GpuVendor, type HostTraits } from '@drover/protocol'

/** PCI IDs of vendors whose GPUs support compute. Server console and virtual machine display adapters don't. */
const PCI_VENDORS: Readonly<Record<string, GpuVendor>> = {
  '0x10de': 'nvidia',
  '0x1002': 'amd',
  '0x8086': 'intel',
}

/** The Rage XL, Radeon 7000 and ES1000, which are the consoles of older servers and have AMD's vendor ID. */
const AMD_CONSOLES = new Set(['0x4752', '0x5159', '0x515e', '0x5969'])

const PCI_CLASSES = { display: '0x03', accelerator: '0x12' }

/** A PCI device as listed in /sys, with its IDs in hex and the kernel driver that is bound to it. */
export type PciDevice = {
  readonly class: string
  readonly vendor: string
  readonly device: string
  readonly driver: string | null
}

const gpuVendorOf = (pci: PciDevice): GpuVendor | undefined => {
  const vendor = PCI_VENDORS[pci.vendor]
  const isDisplay = pci.class.startsWith(PCI_CLASSES.display)
  if (vendor !== 'amd') return isDisplay ? vendor : undefined
  // AMD's Instinct cards are accelerators. Intel's accelerators are NPUs.
  const isGpu = isDisplay ? !AMD_CONSOLES.has(pci.device) : pci.class.startsWith(PCI_CLASSES.accelerator)
  return isGpu ? vendor : undefined
}

/**
 * Returns the host's GPU vendors, most widely supported first. `compatible` is the board's device tree
 * string, needed because a Jetson's GPU isn't on the PCI bus.
 */
export const gpuVendors = (devices: readonly PciDevice[], compatible: string): GpuVendor[] => {
  const found = new Set(devices.map(gpuVendorOf))
  if (compatible.includes('nvidia,tegra')) found.add('nvidia')
  return GPU_VENDORS.filter((vendor) => found.has(vendor))
}

/** Returns the distinct drivers of each vendor's GPUs. */
export const gpuDrivers = (devices: readonly PciDevice[]): NonNullable<HostTraits['gpuDrivers']> =>
  GPU_VENDORS.flatMap((vendor) => {
    const drivers = devices.filter((pci) => gpuVendorOf(pci) === vendor).map(({ driver }) => driver)
    return [...new Set(drivers)].map((driver) => ({ vendor, driver }))
  })

const PLUGIN_SOCKETS: Readonly<Record<GpuVendor, RegExp>> = {
  nvidia: /nvidia/,
  amd: /amd\.com/,
  intel: /gpu\.intel\.com/,
}

/** Returns the vendors that have a plugin among the names of the kubelet's plugin sockets. */
export const gpuPluginVendors = (sockets: readonly string[]): GpuVendor[] =>
  GPU_VENDORS.filter((vendor) => sockets.some((name) => PLUGIN_SOCKETS[vendor].test(name)))
