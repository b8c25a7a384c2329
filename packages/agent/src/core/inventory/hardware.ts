/** PCI IDs of vendors whose GPUs support compute. Server console and virtual machine display adapters don't. */
const GPU_VENDORS: Readonly<Record<string, 'nvidia' | 'amd' | 'intel'>> = {
  '0x10de': 'nvidia',
  '0x1002': 'amd',
  '0x8086': 'intel',
}

/** A PCI device as listed in /sys, with its IDs in hex. */
export type PciDevice = { readonly class: string; readonly vendor: string }

/**
 * Returns the host's GPU vendors, most widely supported first. `compatible` is the board's device tree
 * string, needed because a Jetson's GPU isn't on the PCI bus.
 */
export const gpuVendors = (
  devices: readonly PciDevice[],
  compatible: string,
): ('nvidia' | 'amd' | 'intel')[] => {
  const found = new Set(
    devices.flatMap((device) => (device.class.startsWith('0x03') ? (GPU_VENDORS[device.vendor] ?? []) : [])),
  )
  if (compatible.includes('nvidia,tegra')) found.add('nvidia')
  return (['nvidia', 'amd', 'intel'] as const).filter((vendor) => found.has(vendor))
}

/**
 * Parses the memory page size in KiB from a 64-bit process's auxiliary vector. Returns null if it isn't
 * there.
 */
export const parsePageSizeKb = (vector: Uint8Array): number | null => {
  const view = new DataView(vector.buffer, vector.byteOffset, vector.byteLength)
  for (let at = 0; at + 16 <= vector.byteLength; at += 16)
    if (view.getBigUint64(at, true) === AT_PAGESZ) return Number(view.getBigUint64(at + 8, true)) / 1024
  return null
}
const AT_PAGESZ = 6n

/** Returns the nearest-rank percentile, rounded up, or null if there are no samples. */
export const percentile = (samples: readonly number[], fraction: number): number | null => {
  const rank = Math.max(1, Math.ceil(samples.length * fraction))
  const value = samples.toSorted((a, b) => a - b)[rank - 1]
  return value === undefined ? null : Math.ceil(value)
}
