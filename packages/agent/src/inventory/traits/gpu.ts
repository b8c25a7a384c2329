import { readdir, readFile } from 'node:fs/promises'
import { type HostTraits, K3S } from '@drover/protocol'
import { gpuVendors, pageKb } from '../../core/inventory/gpus.ts'
import { existing } from '../existing.ts'
import { readText } from '../read-text.ts'

const DEVICES = '/sys/bus/pci/devices'
const word = async (path: string): Promise<string> => ((await readText(path, 64)) ?? '').trim()

export const readGpus = async (): Promise<NonNullable<HostTraits['gpus']>> => {
  const names = await readdir(DEVICES).catch(() => [])
  const devices = await Promise.all(
    names.map(async (name) => ({
      class: await word(`${DEVICES}/${name}/class`),
      vendor: await word(`${DEVICES}/${name}/vendor`),
    })),
  )
  return gpuVendors(devices, (await readText('/sys/firmware/devicetree/base/compatible', 1_024)) ?? '')
}

/** The NVIDIA runtime's possible paths, on the PATH that systemd gives k3s. */
const RUNTIMES = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'].map(
  (folder) => `${folder}/nvidia-container-runtime`,
)

/**
 * Reads whether the NVIDIA container runtime is installed and whether k3s detected it. The containerd config
 * from k3s's last start lists every runtime that it found.
 */
export const readNvidia = async (): Promise<NonNullable<HostTraits['nvidia']>> => {
  const isThere = (await existing(RUNTIMES)).size > 0
  const settings = await readText(`${K3S.data}/agent/etc/containerd/config.toml`)
  return {
    runtime: isThere,
    ...(settings === null ? {} : { known: settings.includes('nvidia-container-runtime') }),
  }
}

export const readPageKb = async (): Promise<number | null> => pageKb(await readFile('/proc/self/auxv'))
