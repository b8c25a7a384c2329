import { readdir, readFile } from 'node:fs/promises'
import { type HostTraits, K3S_LAYOUT } from '@drover/protocol'
import { gpuVendors, parsePageSizeKb } from '../../core/inventory/gpus.ts'
import { existingPaths } from '../existing-paths.ts'
import { readText } from '../read-text.ts'

const DEVICES = '/sys/bus/pci/devices'
const readTrimmed = async (path: string): Promise<string> => ((await readText(path, 64)) ?? '').trim()

export const readGpus = async (): Promise<NonNullable<HostTraits['gpus']>> => {
  const names = await readdir(DEVICES).catch(() => [])
  const devices = await Promise.all(
    names.map(async (name) => ({
      class: await readTrimmed(`${DEVICES}/${name}/class`),
      vendor: await readTrimmed(`${DEVICES}/${name}/vendor`),
    })),
  )
  return gpuVendors(devices, (await readText('/sys/firmware/devicetree/base/compatible', 1_024)) ?? '')
}

/** The NVIDIA runtime's possible paths, on the PATH that systemd gives k3s, and in the folder that k3s adds. */
const RUNTIMES = [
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
  const isInstalled = (await existingPaths(RUNTIMES)).size > 0
  const settings = await readText(`${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`)
  return {
    runtime: isInstalled,
    ...(settings === null ? {} : { known: settings.includes('nvidia-container-runtime') }),
  }
}

export const readPageSizeKb = async (): Promise<number | null> =>
  parsePageSizeKb(await readFile('/proc/self/auxv'))
