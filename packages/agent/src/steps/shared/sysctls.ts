import {
  differingSysctls,
  DROVER_LAYOUT,
  sysctlEntries,
  sysctlsToRestore,
  type SysctlValues,
} from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readCurrentSysctls, readSysctls } from '../../host/read/sysctls.ts'

/**
 * Sets the sysctls whose value differs and returns their names. Throws sysctl.refused if the kernel rejects
 * one.
 */
export const setSysctls = async (host: HostWriter, values: SysctlValues): Promise<readonly string[]> => {
  const changed = differingSysctls(values, await readCurrentSysctls(host))
  for (const [name, value] of sysctlEntries(values))
    if (changed.includes(name)) await host.kernel.setSysctl(name, value)
  return changed
}

/** The files that sysctl.set writes: the sysctl config and the record of original values. */
export const SYSCTL_STEP_FILES = [DROVER_LAYOUT.sysctlFile, DROVER_LAYOUT.sysctlBefore] as const

/**
 * Restores the sysctl values from before sysctl.set and removes that step's files. Returns what was changed.
 * Idempotent.
 */
export const restoreSysctls = async (host: HostWriter): Promise<readonly string[]> => {
  const changed = await setSysctls(host, sysctlsToRestore(await readSysctls(host)))
  const removed: string[] = []
  for (const path of SYSCTL_STEP_FILES) {
    if (!(await host.files.has(absolutePath(path)))) continue
    await host.files.remove(absolutePath(path))
    removed.push(path)
  }
  return [...changed.map((name) => `sysctl ${name}`), ...removed]
}
