import { type ClusterSpec, type GpuVendor, type HostTraits, k3sUnitOf } from '@drover/protocol'
import { gpuLabelOf } from '../../desired-state/node-labels.ts'
import type { HostCheck, HostCheckInput } from './check.ts'

const KERNEL_PACKAGES = "the kernel's extra modules and the GPU's firmware"

/** What pods need to use each vendor's GPUs. `addon` matches the add-ons that bring its device plugin. */
const VENDORS = {
  nvidia: {
    name: 'NVIDIA',
    drivers: ['nvidia'],
    packages: "NVIDIA's driver",
    resource: 'nvidia.com/gpu',
    addon: /nvidia|gpu-operator/,
  },
  amd: {
    name: 'AMD',
    drivers: ['amdgpu'],
    packages: KERNEL_PACKAGES,
    resource: 'amd.com/gpu',
    addon: /amd-?gpu|rocm|gpu-operator/,
  },
  intel: {
    name: 'Intel',
    drivers: ['i915', 'xe'],
    packages: KERNEL_PACKAGES,
    resource: 'gpu.intel.com/i915 or gpu.intel.com/xe',
    addon: /intel.*gpu/,
  },
}

/** These drivers reserve a device for a virtual machine. */
const PASSTHROUGH_DRIVERS = new Set<string | null>(['vfio-pci', 'pci-stub'])

const driversOf = (traits: HostTraits | undefined, vendor: GpuVendor): readonly (string | null)[] =>
  (traits?.gpuDrivers ?? []).filter((gpu) => gpu.vendor === vendor).map(({ driver }) => driver)

/** Returns the vendors of the GPUs that the host doesn't pass on to virtual machines. */
const ownVendorsOf = (traits: HostTraits | undefined): readonly GpuVendor[] =>
  (traits?.gpus ?? []).filter((vendor) => {
    const drivers = driversOf(traits, vendor)
    return drivers.length === 0 || drivers.some((driver) => !PASSTHROUGH_DRIVERS.has(driver))
  })

/** Returns the vendor of the GPU that the spec's label `gpu` offers to pods, if the host has both. */
export const labelledGpuOf = (
  { spec, role }: Pick<HostCheckInput, 'spec' | 'role'>,
  { name, traits }: { readonly name: string; readonly traits: HostTraits | undefined },
): GpuVendor | undefined => {
  const label = gpuLabelOf(spec, role, name)
  if (label === undefined || label === 'false') return undefined
  const vendor = traits?.gpus?.find((one) => one === label) ?? traits?.gpus?.[0]
  return ownVendorsOf(traits).find((one) => one === vendor)
}

const hasAddon = ({ addons = [] }: ClusterSpec, pattern: RegExp): boolean =>
  addons.some(({ name, chart = '' }) => pattern.test(`${name} ${chart}`))

/**
 * Returns the GPU vendor whose driver and runtime must be installed on the host, or undefined if a GPU
 * operator installs them. Most desktops have AMD or Intel graphics that no pod needs, so those GPUs count
 * only with a `gpu` label.
 */
const vendorToSetUp = (target: HostCheckInput): GpuVendor | undefined => {
  const { traits } = target.measured
  if (hasAddon(target.spec, /gpu-operator/)) return undefined
  const labelled = labelledGpuOf(target, { name: target.host.name, traits })
  return labelled ?? ownVendorsOf(traits).find((vendor) => vendor === 'nvidia')
}

const checkGpuDriver: HostCheck = (target) => {
  const { traits } = target.measured
  if (traits?.gpuDrivers === undefined) return null
  const vendor = vendorToSetUp(target)
  if (vendor === undefined) return []
  const { name, drivers: wanted, packages } = VENDORS[vendor]
  const drivers = driversOf(traits, vendor).filter((driver) => !PASSTHROUGH_DRIVERS.has(driver))
  // A Jetson's GPU isn't on the PCI bus, and its system comes with the driver.
  if (drivers.length === 0 || wanted.some((driver) => drivers.includes(driver))) return []
  return [['note', { vendor: name, wanted: wanted.join(' or '), driver: drivers[0] ?? 'none', packages }]]
}

const checkNvidiaRuntime: HostCheck = (target) => {
  const nvidia = target.measured.traits?.nvidia
  if (nvidia === undefined) return null
  return vendorToSetUp(target) === 'nvidia' && !nvidia.runtime ? [['note']] : []
}

/**
 * Reports that k3s needs a restart to detect an installed NVIDIA runtime. Passes if k3s has never started,
 * because it will detect it then.
 */
const checkNvidiaRestart: HostCheck = (target) => {
  const nvidia = target.measured.traits?.nvidia
  if (nvidia === undefined) return null
  return vendorToSetUp(target) === 'nvidia' && nvidia.runtime && nvidia.known === false
    ? [['note', { unit: k3sUnitOf(target.role) }]]
    : []
}

/** Passes if the spec has the plugin as an add-on, which may be about to be installed. */
const checkGpuPlugin: HostCheck = (target) => {
  const { traits } = target.measured
  if (traits?.gpuPlugins === undefined) return null
  const vendor = labelledGpuOf(target, { name: target.host.name, traits })
  if (vendor === undefined || traits.gpuPlugins.includes(vendor)) return []
  const { name, resource, addon } = VENDORS[vendor]
  return hasAddon(target.spec, addon) ? [] : [['note', { vendor: name, resource }]]
}

/** The checks of what pods need to use a GPU. */
export const GPU_CHECKS = {
  'finding.gpu-driver': checkGpuDriver,
  'finding.nvidia-runtime': checkNvidiaRuntime,
  'finding.nvidia-restart': checkNvidiaRestart,
  'finding.gpu-plugin': checkGpuPlugin,
} as const
