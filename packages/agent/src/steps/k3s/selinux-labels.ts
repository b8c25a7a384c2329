import { DroverError, k3sUnitFileOf, type Role } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { HOST_PATHS, k3sPrograms } from '../../host/read/k3s-markers.ts'
import { hasK3sSelinuxPolicy, readSelinuxMode } from '../../host/read/selinux.ts'

const RUNTIME_LABEL = ['-u', 'system_u', '-r', 'object_r', '-t', 'container_runtime_exec_t']

/**
 * Labels a k3s binary so that it runs in the container runtime's domain. A step lacks CAP_MAC_ADMIN, so it
 * can only set labels that the loaded policy knows. A failure is ignored if k3s's SELinux policy is missing,
 * because the plan has already warned about that.
 */
export const labelK3sBinary = async (host: HostWriter, path: AbsolutePath): Promise<void> => {
  const mode = await readSelinuxMode(host)
  if (mode === 'off') return
  const { code, stderr } = await host.tools.change('chcon', [...RUNTIME_LABEL, path])
  if (code !== 0 && mode === 'enforcing' && (await hasK3sSelinuxPolicy(host)))
    throw new DroverError('k3s.selinux', `can't label ${path} as container_runtime_exec_t`, {
      evidence: stderr,
    })
}

const restoreLabels = async (host: HostWriter, paths: readonly string[]): Promise<void> => {
  if ((await readSelinuxMode(host)) !== 'off') await host.tools.change('restorecon', ['-R', '-i', ...paths])
}

/** Labels the folders that Drover created before k3s first ran. Files that k3s unpacks inherit these labels. */
export const labelNewDataFolder = async (host: HostWriter): Promise<void> => {
  const folder = await host.files.realPath(HOST_PATHS.data)
  if (folder !== null && !(await host.files.has(HOST_PATHS.wasActive))) await restoreLabels(host, [folder])
}

/** Labels the binary and the unit before a start. A copy, as in a rollback, loses its label. */
export const labelK3sService = async (host: HostWriter, role: Role): Promise<void> => {
  await labelK3sBinary(host, k3sPrograms(host).binary)
  await restoreLabels(host, [k3sUnitFileOf(role), `${k3sUnitFileOf(role)}.env`])
}
