import { sysctlEntries, differingSysctls, type SysctlValues } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { readCurrentSysctls } from '../../host/read/sysctls.ts'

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
