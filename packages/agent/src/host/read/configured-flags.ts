import { K3S_LAYOUT } from '@drover/protocol'
import { k3sFoldersOf } from '@drover/protocol/systems'
import type { K3sFlag } from '../../core/k3s/settings/flags.ts'
import { readK3sService, readK3sStartFlags } from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../host.ts'
import { fileSourceOf } from './k3s-settings.ts'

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
