import { DROVER_LAYOUT, sysctlsToRestore } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readSysctls } from '../../host/read/sysctls.ts'
import { setSysctls } from './set-sysctls.ts'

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
