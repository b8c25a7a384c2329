import { K3S_LAYOUT, k3sUnitOf, type Role } from '@drover/protocol'
import { findBrokenConfigFile } from '../../core/k3s/settings/config-file.ts'
import type { K3sStartFault } from '../../core/k3s/start-faults.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import type { LogLines } from '../units.ts'
import { findPortOwner } from './network.ts'
import { hasServerToJoin } from './k3s-markers.ts'

/** A read of a unit's log that returns this many lines may have been cut short. */
const FULL_PAGE_LINES = 300
const MAX_PAGES = 20

/**
 * Reads a role's k3s log from a cursor to its end, or its last lines without one. Returns only the wanted
 * lines.
 */
export const readK3sLog = async (
  host: HostReader,
  role: Role,
  { after, isWanted = () => true }: { readonly after: string; readonly isWanted?: (line: string) => boolean },
): Promise<LogLines> => {
  const lines: string[] = []
  let cursor = after
  for (let page = 0; page < MAX_PAGES; page += 1) {
    const more = await host.units.log(k3sUnitOf(role), cursor)
    lines.push(...more.lines.filter(isWanted))
    cursor = more.cursor
    if (more.lines.length < FULL_PAGE_LINES) break
  }
  return { lines, cursor }
}

/** True for a server that shares its etcd with other servers. */
export const hasEtcdPeers = async (host: HostReader, role: Role): Promise<boolean> =>
  role === 'server' && (await hasServerToJoin(host))

const nameBrokenConfig = async ({ files }: HostReader, fault: K3sStartFault): Promise<K3sStartFault> => {
  const names = ((await files.list(absolutePath(K3S_LAYOUT.dropIns))) ?? []).filter((name) =>
    /\.ya?ml$/i.test(name),
  )
  const read = await Promise.all(
    [K3S_LAYOUT.configFile, ...names.map((name) => `${K3S_LAYOUT.dropIns}/${name}`)].map(async (path) => {
      const stat = await files.stat(absolutePath(path))
      const text = (await files.text(absolutePath(path)).catch(() => null)) ?? ''
      return stat === null ? [] : [{ path, text, modifiedMs: stat.modifiedMs }]
    }),
  )
  const subject = findBrokenConfigFile(read.flat()) ?? K3S_LAYOUT.configFile
  return { ...fault, subject, reason: subject === K3S_LAYOUT.dropIn ? 'DropInDamaged' : fault.reason }
}

const namePortOwner = async (host: HostReader, fault: K3sStartFault): Promise<K3sStartFault> => {
  const port = /^port (\d+)$/.exec(fault.subject ?? '')?.[1]
  const owner = port === undefined ? null : await findPortOwner(host, port)
  return owner === null ? fault : { ...fault, subject: `${fault.subject ?? ''} (${owner})` }
}

/** Adds what only the host can tell about a fault in k3s's log, such as the file or program at fault. */
export const completeFault = async (host: HostReader, fault: K3sStartFault): Promise<K3sStartFault> => {
  if (fault.reason === 'PortInUse') return namePortOwner(host, fault)
  return fault.reason === 'InvalidConfig' && fault.subject === undefined
    ? nameBrokenConfig(host, fault)
    : fault
}
