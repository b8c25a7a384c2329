import { readdir, readlink } from 'node:fs/promises'
import { basename } from 'node:path'
import { type GpuVendor, type HostTraits, K3S_LAYOUT } from '@drover/protocol'
import { gpuDrivers, gpuPluginVendors, gpuVendors, type PciDevice } from '../../core/inventory/gpus.ts'
import { existingPaths, readText } from '../read-files.ts'

const PCI_DEVICES = '/sys/bus/pci/devices'
const readTrimmed = async (path: string): Promise<string> => ((await readText(path, 64)) ?? '').trim()
const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => [])

const readPciDevices = async (): Promise<PciDevice[]> =>
  Promise.all(
    (await namesIn(PCI_DEVICES)).map(async (name) => ({
      class: await readTrimmed(`${PCI_DEVICES}/${name}/class`),
      vendor: await readTrimmed(`${PCI_DEVICES}/${name}/vendor`),
      device: await readTrimmed(`${PCI_DEVICES}/${name}/device`),
      driver: await readlink(`${PCI_DEVICES}/${name}/driver`).then(basename, () => null),
    })),
  )

export const readGpus = async (): Promise<GpuVendor[]> =>
  gpuVendors(
    await readPciDevices(),
    (await readText('/sys/firmware/devicetree/base/compatible', 1_024)) ?? '',
  )

export const readGpuDrivers = async (): Promise<NonNullable<HostTraits['gpuDrivers']>> =>
  gpuDrivers(await readPciDevices())

/** Where device plugins and DRA drivers put their sockets. */
const PLUGIN_FOLDERS = ['/var/lib/kubelet/device-plugins', '/var/lib/kubelet/plugins_registry']

export const readGpuPlugins = async (): Promise<GpuVendor[]> =>
  gpuPluginVendors((await Promise.all(PLUGIN_FOLDERS.map(namesIn))).flat())

/** The NVIDIA runtime's possible paths, on the PATH that systemd gives k3s, and in the folder that k3s adds. */
const NVIDIA_RUNTIMES = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/usr/local/nvidia/toolkit',
].map((folder) => `${folder}/nvidia-container-runtime`)

/**
 * Reads whether the NVIDIA container runtime is installed and whether k3s detected it. The containerd config
 * from k3s's last start lists every runtime that it found.
 */
export const readNvidiaRuntime = async (): Promise<NonNullable<HostTraits['nvidia']>> => {
  const isInstalled = (await existingPaths(NVIDIA_RUNTIMES)).size > 0
  const settings = await readText(`${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`)
  return {
    runtime: isInstalled,
    ...(settings === null ? {} : { known: settings.includes('nvidia-container-runtime') }),
  }
}
