import { DROVER, ROUTE, unitOf, VIP } from '@drover/protocol'
import {
  K3S_FILES,
  K3S_LINKS,
  K3S_MARKS,
  k3sTree,
  ownMounts,
  type Whereabouts,
} from '../../core/k3s/remains.ts'
import { cidrOf, isOurServiceRoute } from '../../core/route/state.ts'
import { unitIsOurs } from '../../core/k3s/unit.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readRoutes } from '../../host/read/routes.ts'
import { isStopped } from '../../host/units.ts'
import { findWritten, readWhereabouts } from './k3s-files.ts'
import { findPodRoutes } from './pod-routes.ts'
import { packetRules } from './packet-rules.ts'
import { SYSCTL_TRACES } from './put-back-sysctls.ts'

/** The units that Drover writes for k3s, in stop order. The virtual IP moves to another server first. */
export const OWN_UNITS = [VIP.unit, unitOf('server'), unitOf('agent'), ROUTE.unit] as const

export const linkNames = async (host: HostReader): Promise<readonly string[]> =>
  (await host.files.list(absolutePath('/sys/class/net'))) ?? []

/** Returns the mount points and processes that k3s created, even if its directories were relocated. */
export const ownProcessesAndMounts = async (
  host: HostReader,
  where?: Whereabouts,
): Promise<{ pids: readonly number[]; points: readonly string[] }> => {
  const known = where ?? (await readWhereabouts(host))
  return {
    pids: k3sTree(await host.kernel.processes(), known),
    points: ownMounts(await host.kernel.mounts(), known),
  }
}

const files = async (host: HostReader): Promise<readonly string[]> => {
  const left: string[] = []
  for (const path of [...K3S_FILES, ...K3S_MARKS, DROVER.claim, ...SYSCTL_TRACES]) {
    if (!(await host.files.has(absolutePath(path)))) continue
    const text = /\.(?:sh|service)$/.test(path) ? await host.files.text(absolutePath(path)) : null
    if (text === null || unitIsOurs(text)) left.push(path)
  }
  return [...left, ...(await findWritten(host)).gone]
}

const units = async (host: HostReader): Promise<readonly string[]> => {
  const left: string[] = []
  for (const name of OWN_UNITS) {
    const unit = await host.units.state(name)
    if (!isStopped(unit)) left.push(`service ${name} is ${unit.active}`)
  }
  return left
}

/** Lists everything that remains of k3s on the host, in terms that an operator can look up. */
export const leftovers = async (host: HostReader): Promise<readonly string[]> => {
  const links = (await linkNames(host)).filter((name) => K3S_LINKS.some((one) => one === name))
  const { pids, points } = await ownProcessesAndMounts(host)
  return [
    ...(await units(host)),
    ...pids.map((pid) => `process ${String(pid)}`),
    ...points.map((point) => `mount ${point}`),
    ...links.map((name) => `link ${name}`),
    ...(await readRoutes(host))
      .filter(isOurServiceRoute)
      .map((route) => `route ${cidrOf(route)} dev ${route.iface}`),
    ...(await findPodRoutes(host)).map(({ to, iface }) => `route ${to} dev ${iface}`),
    ...(await files(host)),
    ...(await packetRules(host)),
  ]
}
