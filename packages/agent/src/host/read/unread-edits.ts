import { K3S_LAYOUT, type Role } from '@drover/protocol'
import { type K3sSettings, normalizeK3sFlags } from '../../core/k3s/settings/flags.ts'
import { unappliedK3sSettings } from '../../core/k3s/settings/service-changes.ts'
import { readK3sService, readK3sStartFlags } from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { envFileOf, k3sPrograms, unitFileOf } from './k3s-markers.ts'
import { fileSourceOf, findDataFolder } from './k3s-settings.ts'

type Host = Pick<HostReader, 'files'>

/** How long the release of a cluster may take to write its files. */
const RELEASE_MS = 10_000

/**
 * Returns the settings that someone has added, changed or removed since an unmanaged k3s started. A setting
 * that k3s only ignores, such as a misspelt one, doesn't count once k3s has restarted.
 */
export const readUnreadEdits = async (host: Host, role: Role, running: K3sSettings): Promise<string[]> => {
  if (!(await isEditedSinceStart(host, role))) return []
  const files = fileSourceOf(host)
  const configured = await readK3sStartFlags(files, await readK3sService(files, role))
  const present = [...Object.keys(normalizeK3sFlags(configured.flags)), ...configured.unreadable]
  const removed = Object.keys(running).filter((name) => !present.includes(name))
  return [...unappliedK3sSettings(running, configured, []), ...removed].toSorted()
}

const isEditedSinceStart = async (host: Host, role: Role): Promise<boolean> => {
  const modifiedAt = async (path: string): Promise<number> => {
    const real = await host.files.realPath(absolutePath(path))
    return (real === null ? null : await host.files.stat(real))?.modifiedMs ?? 0
  }
  // k3s gets this certificate anew at each start.
  const startedAt = await modifiedAt(`${await findDataFolder(host)}/agent/client-kubelet.crt`)
  // Releasing a cluster rewrites its config and scripts without a restart, which is no edit.
  const isReleased = await host.files.has(absolutePath(K3S_LAYOUT.released))
  const releasedAt = isReleased ? (await modifiedAt(k3sPrograms(host).killall)) + RELEASE_MS : 0
  const paths: string[] = [K3S_LAYOUT.configFile, unitFileOf(role), envFileOf(role)]
  for (const folder of [K3S_LAYOUT.dropIns, `${unitFileOf(role)}.d`])
    paths.push(folder, ...(await fileSourceOf(host).list(folder)).map((name) => `${folder}/${name}`))
  const editedAt = Math.max(...(await Promise.all(paths.map(modifiedAt))))
  return startedAt > 0 && editedAt > Math.max(startedAt, releasedAt)
}
