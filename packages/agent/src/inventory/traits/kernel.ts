import type { HostTraits } from '@drover/protocol'
import { controllersOfV1, controllersOfV2 } from '../../core/inventory/controllers.ts'
import { swapMb } from '../../core/inventory/swap.ts'
import { existing } from '../existing.ts'
import { readText } from '../read-text.ts'

export const readControllers = async (): Promise<string[] | null> => {
  const v2 = await readText('/sys/fs/cgroup/cgroup.controllers')
  if (v2 !== null) return controllersOfV2(v2)
  const v1 = await readText('/proc/cgroups')
  return v1 === null ? null : controllersOfV1(v1)
}

/**
 * The files that configure the kernel command line, in order of preference. Raspberry Pi OS has used two
 * locations.
 */
const BOOT_LINES = ['/boot/firmware/cmdline.txt', '/boot/cmdline.txt', '/etc/default/grub']

export const readBootLine = async (): Promise<string | null> => [...(await existing(BOOT_LINES))][0] ?? null

export const readInotify = async (): Promise<NonNullable<HostTraits['inotify']> | null> => {
  const [instances, watches] = await Promise.all(
    ['max_user_instances', 'max_user_watches'].map(async (name) =>
      Number((await readText(`/proc/sys/fs/inotify/${name}`, 64)) ?? 'NaN'),
    ),
  )
  return Number.isSafeInteger(instances) && Number.isSafeInteger(watches)
    ? { instances: instances ?? 0, watches: watches ?? 0 }
    : null
}

export const readSwap = async (): Promise<number | null> => {
  const text = await readText('/proc/swaps')
  return text === null ? null : swapMb(text)
}
