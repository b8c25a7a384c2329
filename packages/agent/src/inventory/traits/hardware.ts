import { readdir, readFile } from 'node:fs/promises'
import { type HostTraits, K3S_LAYOUT } from '@drover/protocol'
import { gpuVendors, parsePageSizeKb } from '../../core/inventory/hardware.ts'
import { existingPaths, readText } from '../read-files.ts'
import { absolutePath } from '../../host/path.ts'
import type { CollectorContext } from '../collector.ts'

const PCI_DEVICES = '/sys/bus/pci/devices'
const readTrimmed = async (path: string): Promise<string> => ((await readText(path, 64)) ?? '').trim()

export const readGpus = async (): Promise<NonNullable<HostTraits['gpus']>> => {
  const names = await readdir(PCI_DEVICES).catch(() => [])
  const devices = await Promise.all(
    names.map(async (name) => ({
      class: await readTrimmed(`${PCI_DEVICES}/${name}/class`),
      vendor: await readTrimmed(`${PCI_DEVICES}/${name}/vendor`),
    })),
  )
  return gpuVendors(devices, (await readText('/sys/firmware/devicetree/base/compatible', 1_024)) ?? '')
}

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

export const readPageSizeKb = async (): Promise<number | null> =>
  parsePageSizeKb(await readFile('/proc/self/auxv'))

const DMI_FIELDS = ['sys_vendor', 'product_name', 'chassis_asset_tag']

/**
 * The DMI values that identify clouds whose networks ignore ARP. Azure and Oracle Cloud are matched by their
 * asset tags, because nothing else distinguishes them from on-premises Hyper-V and QEMU.
 */
const CLOUDS: Readonly<Record<string, readonly string[]>> = {
  'Amazon EC2': ['Amazon EC2'],
  'Google Cloud': ['Google Compute Engine'],
  Azure: ['7783-7084-3265-9085-8269-3286-77'],
  DigitalOcean: ['DigitalOcean'],
  'Hetzner Cloud': ['Hetzner', 'vServer'],
  'Alibaba Cloud': ['Alibaba Cloud ECS'],
  'Oracle Cloud': ['OracleCloud.com'],
}

/** Returns the host's cloud provider if it is one that ignores ARP, and null otherwise. */
export const detectCloudProvider = async ({ host }: CollectorContext): Promise<string | null> => {
  const values = await Promise.all(
    DMI_FIELDS.map(async (field) =>
      (await host.files.text(absolutePath(`/sys/class/dmi/id/${field}`)))?.trim(),
    ),
  )
  return Object.entries(CLOUDS).find(([, signs]) => signs.every((sign) => values.includes(sign)))?.[0] ?? null
}
