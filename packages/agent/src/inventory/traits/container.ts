import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import type { HostTraits } from '@drover/protocol'
import { mentionsUserNamespaceGate, REQUIRED_SYSCTLS } from '@drover/protocol/systems'
import { sysctlPath } from '../../core/linux/sysctl.ts'
import type { CollectorContext } from '../collector.ts'
import { readText } from '../read-files.ts'
import { findKubeletSetting } from './kubelet-settings.ts'

/**
 * Opens the file, because nothing else reveals a denial by AppArmor or a device cgroup. O_NOCTTY is needed
 * because /dev/kmsg is often a link to the console.
 */
const canOpen = (path: string, mode: number): Promise<boolean> =>
  open(path, mode + constants.O_NOCTTY + constants.O_NONBLOCK).then(
    (file) => file.close().then(() => true),
    () => false,
  )

const findLockedSysctls = async (root: string): Promise<string[]> => {
  const locked = await Promise.all(
    Object.entries(REQUIRED_SYSCTLS).map(async ([name, wanted]) => {
      const path = root + sysctlPath(name)
      const value = await readText(path, 64)
      return value === null || Number(value) === wanted || (await canOpen(path, constants.O_WRONLY))
        ? []
        : [name]
    }),
  )
  return locked.flat()
}

/**
 * Reads the restrictions that a container puts on the kubelet. Returns null if there are none, or if the host
 * isn't a container.
 */
export const readContainerLimits = async (
  tools: CollectorContext,
  root = '',
): Promise<NonNullable<HostTraits['container']> | null> => {
  const kind = (await readText(`${root}/run/systemd/container`, 32))?.trim() ?? ''
  if (kind === '') return null
  const kmsg = await canOpen(`${root}/dev/kmsg`, constants.O_RDONLY)
  const limits = { kind, kmsg, lockedSysctls: await findLockedSysctls(root) }
  if (kmsg && limits.lockedSysctls.length === 0) return null
  const uidMap = await readText(`${root}/proc/self/uid_map`)
  if (uidMap === null || uidMap.includes('4294967295')) return limits
  const isAllowed = (await findKubeletSetting(tools, mentionsUserNamespaceGate)) !== null
  return { ...limits, userNamespace: { isAllowed } }
}
