import { DROVER_LAYOUT, FALLBACK_ROUTE, k3sUnitOf, VIP_SETTINGS } from '@drover/protocol'
import {
  K3S_FILES,
  K3S_FOLDERS,
  isK3sLink,
  K3S_MARKER_FILES,
  k3sProcessTree,
  k3sMounts,
  type RealFolderPaths,
} from '../../core/k3s/install/leftovers.ts'
import { routeCidr, isDroverServiceRoute } from '../../core/linux/default-route.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readRoutes } from '../../host/read/network.ts'
import { isUnitStopped } from '../../host/units.ts'
import { scanK3sFiles, readK3sDirLocations } from './k3s-files.ts'
import { findPodRoutes } from '../network/pod-routes.ts'
import { findK3sPacketRules } from './packet-rules.ts'
import { SYSCTL_STEP_FILES } from '../shared/sysctls.ts'
import { onHost } from '../../host/read/k3s-markers.ts'

/**
 * The units that Drover writes for k3s, in stop order. keepalived stops first, so that the virtual IP moves
 * to another server.
 */
export const MANAGED_UNITS = [
  VIP_SETTINGS.unit,
  k3sUnitOf('server'),
  k3sUnitOf('agent'),
  FALLBACK_ROUTE.unit,
] as const

export const listNetworkLinks = async (host: HostReader): Promise<readonly string[]> =>
  (await host.files.list(absolutePath('/sys/class/net'))) ?? []

/** Returns the mount points and processes that k3s created, even if its directories were relocated. */
export const findK3sProcessesAndMounts = async (
  host: HostReader,
  where?: RealFolderPaths,
): Promise<{ pids: readonly number[]; points: readonly string[] }> => {
  const locations = where ?? (await readK3sDirLocations(host))
  return {
    pids: k3sProcessTree(await host.kernel.processes(), locations),
    points: k3sMounts(await host.kernel.mounts(), locations),
  }
}

const leftoverFiles = async (host: HostReader, kept: readonly string[]): Promise<readonly string[]> => {
  const left: string[] = []
  for (const path of [
    ...onHost(host, K3S_FILES),
    ...K3S_MARKER_FILES,
    DROVER_LAYOUT.claim,
    ...SYSCTL_STEP_FILES,
  ]) {
    if (kept.includes(path) || !(await host.files.has(absolutePath(path)))) continue
    const text = /\.(?:sh|service)$/.test(path) ? await host.files.text(absolutePath(path)) : null
    if (text === null || hasDroverHeader(text)) left.push(path)
  }
  return [...left, ...(await scanK3sFiles(host, K3S_FOLDERS, kept)).toRemove]
}

const leftoverUnits = async (host: HostReader): Promise<readonly string[]> => {
  const left: string[] = []
  for (const name of MANAGED_UNITS) {
    const unit = await host.units.state(name)
    if (!isUnitStopped(unit)) left.push(`service ${name} is ${unit.active}`)
  }
  return left
}

/** Lists everything that remains of k3s on the host, in terms that an operator can look up. */
export const findK3sLeftovers = async (
  host: HostReader,
  kept: readonly string[] = [],
): Promise<readonly string[]> => {
  const links = (await listNetworkLinks(host)).filter(isK3sLink)
  const { pids, points } = await findK3sProcessesAndMounts(host)
  return [
    ...(await leftoverUnits(host)),
    ...pids.map((pid) => `process ${String(pid)}`),
    ...points.map((point) => `mount ${point}`),
    ...links.map((name) => `link ${name}`),
    ...(await readRoutes(host))
      .filter(isDroverServiceRoute)
      .map((route) => `route ${routeCidr(route)} dev ${route.iface}`),
    ...(await findPodRoutes(host)).map(({ to, iface }) => `route ${to} dev ${iface}`),
    ...(await leftoverFiles(host, kept)),
    ...(await findK3sPacketRules(host)),
  ]
}
