import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { labsRootFolder } from './paths.ts'

// The sysctls that k3s writes at startup (those that `protect-kernel-defaults` covers). They aren't
// namespaced, so a lab host changes them for this whole machine. The inotify limit below is also
// machine-wide: each k3s host uses about thirty instances, and the default allows 128.
const K3S_SYSCTLS = ['vm.overcommit_memory', 'vm.panic_on_oom', 'kernel.panic', 'kernel.panic_on_oops']
const inotify = 'fs.inotify.max_user_instances'
const inotifyInstances = 8192

const file = (key: string): string => join('/proc/sys', key.replaceAll('.', '/'))
const saved = (): string => join(labsRootFolder(), 'sysctl.json')

/**
 * Saves this machine's sysctls before the first lab starts, and raises the inotify limit. The caller must
 * hold the labs lock.
 */
export function saveMachineSysctls(): void {
  if (existsSync(saved())) return
  const values = Object.fromEntries(
    [...K3S_SYSCTLS, inotify].map((key) => [key, readFileSync(file(key), 'utf8').trim()]),
  )
  writeFileSync(`${saved()}.new`, JSON.stringify(values))
  renameSync(`${saved()}.new`, saved())
  if (Number(values[inotify]) < inotifyInstances) writeFileSync(file(inotify), String(inotifyInstances))
}

/**
 * Restores the sysctls that were saved before the first lab. The caller must hold the labs lock, and no lab
 * may remain.
 */
export function restoreMachineSysctls(): void {
  if (!existsSync(saved())) return
  const values = JSON.parse(readFileSync(saved(), 'utf8')) as Record<string, string>
  for (const [key, value] of Object.entries(values)) {
    if (readFileSync(file(key), 'utf8').trim() !== value) writeFileSync(file(key), value)
  }
  rmSync(saved())
}
