import { constants } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { DroverError, type SysctlName } from '@drover/protocol'
import { sysctlPath } from '../../core/inventory/kernel-defaults.ts'

/**
 * Sets a sysctl with one in-place write, because files in /proc/sys can't be replaced. `root` is prefixed to
 * the path.
 */
export const setSysctl = async (root: string, name: SysctlName, value: number): Promise<void> => {
  try {
    await writeFile(`${root}${sysctlPath(name)}`, `${String(value)}\n`, {
      flag: constants.O_WRONLY | constants.O_TRUNC,
    })
  } catch (error) {
    throw new DroverError('sysctl.refused', `the kernel rejects ${name} = ${String(value)}`, {
      evidence: String(error),
      cause: error,
    })
  }
}
