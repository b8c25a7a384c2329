import type { HostTraits } from '@drover/protocol'
import { KERNEL_CMDLINE_FILES } from '@drover/protocol/systems'
import {
  parseCgroupV1Controllers,
  parseCgroupV2Controllers,
  parseSwapMb,
} from '../../core/inventory/kernel.ts'
import { existingPaths, readNumber, readText } from '../read-files.ts'

export const readCgroupControllers = async (): Promise<string[] | null> => {
  const v2 = await readText('/sys/fs/cgroup/cgroup.controllers')
  if (v2 !== null) return parseCgroupV2Controllers(v2)
  const v1 = await readText('/proc/cgroups')
  return v1 === null ? null : parseCgroupV1Controllers(v1)
}

export const findKernelCmdlineFile = async (): Promise<string | null> =>
  [...(await existingPaths(KERNEL_CMDLINE_FILES))][0] ?? null

export const readInotifyLimits = async (): Promise<NonNullable<HostTraits['inotify']> | null> => {
  const [instances, watches] = await Promise.all(
    ['max_user_instances', 'max_user_watches'].map((name) => readNumber(`/proc/sys/fs/inotify/${name}`)),
  )
  return Number.isSafeInteger(instances) && Number.isSafeInteger(watches)
    ? { instances: instances ?? 0, watches: watches ?? 0 }
    : null
}

export const readSwapMb = async (): Promise<number | null> => {
  const text = await readText('/proc/swaps')
  return text === null ? null : parseSwapMb(text)
}

export const readZfsVersion = async (): Promise<string | null> =>
  (await readText('/sys/module/zfs/version', 64))?.trim() ?? null
