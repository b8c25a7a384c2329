import { K3S_LAYOUT, type Role } from '@drover/protocol'
import { k3sFoldersOf } from '@drover/protocol/systems'
import { type NodeSettings, parseNodeSettings } from '../../core/k3s/settings/node-settings.ts'
import { type K3sFlag, parseK3sCommand } from '../../core/k3s/settings/flags.ts'
import {
  type FileSource,
  k3sArgumentsOf,
  readK3sService,
  readK3sStartFlags,
} from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../host.ts'
import { readKubeletIdentity } from './kubelet.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'

/** Returns a FileSource that follows symlinks, as k3s and systemd do. */
export const fileSourceOf = ({ files }: Pick<HostReader, 'files'>): FileSource => {
  // Resolves only plain absolute paths. Paths come from users' unit files, so they may also be relative or
  // URLs.
  const resolve = async (path: string): Promise<AbsolutePath | null> =>
    /^(?:\/(?!\.\.?(?:\/|$))[^/\0]+)+$/.test(path) ? files.realPath(absolutePath(path)) : null
  return {
    text: async (path) => {
      const real = await resolve(path)
      // Treat anything but a regular file as empty: a masked drop-in is a link to /dev/null, and k3s skips
      // folders.
      if (real === null || (await files.stat(real))?.kind !== 'file') return ''
      return (await files.text(real)) ?? ''
    },
    list: async (folder) => {
      const real = await resolve(folder)
      return (real === null ? null : await files.list(real)) ?? []
    },
  }
}

/** Reads the settings that k3s is running with from the named Node. Returns null if the API doesn't respond. */
export const readRunningK3sSettings = async (
  host: Pick<HostReader, 'files' | 'kube'>,
  role: Role,
  node: string,
): Promise<NodeSettings | null> => {
  const response = await host.kube.get(await readKubeletIdentity(host, role), `/api/v1/nodes/${node}`)
  const { ignored } = parseK3sCommand(k3sArgumentsOf(await readK3sService(fileSourceOf(host), role)))
  return parseNodeSettings(response?.body ?? '', ignored)
}

/** Reads the flags that a role's k3s service would start with. */
export const readServiceFlags = async (
  host: Pick<HostReader, 'files'>,
  role: Role,
): Promise<readonly K3sFlag[]> => {
  const files = fileSourceOf(host)
  return (await readK3sStartFlags(files, await readK3sService(files, role))).flags
}

type Host = Pick<HostReader, 'files'>

/** Reads the flags that the host's k3s service would start with. Empty if there is no such service. */
export const readConfiguredFlags = async (host: Host): Promise<readonly K3sFlag[]> => {
  const files = fileSourceOf(host)
  for (const role of ['server', 'agent'] as const) {
    const service = await readK3sService(files, role)
    if (service.command.words.length > 0) return (await readK3sStartFlags(files, service)).flags
  }
  return []
}

/**
 * Returns the data folder of the host's k3s, also before Drover has linked the standard path to it. A folder
 * that k3s has never used doesn't count: older releases ignore K3S_DATA_DIR.
 */
export const findDataFolder = async (host: Host): Promise<string> => {
  const { data } = k3sFoldersOf(Object.fromEntries(await readConfiguredFlags(host)))
  const isUsed = data !== undefined && (await fileSourceOf(host).list(`${data}/agent`)).length > 0
  return isUsed ? data : K3S_LAYOUT.data
}
