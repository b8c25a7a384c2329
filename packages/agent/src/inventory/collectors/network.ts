import { readdir } from 'node:fs/promises'
import type { NetworkSection } from '@drover/protocol'
import { buildNetworkSection, parseVpnPorts } from '../../core/inventory/network-section.ts'
import { parseIpAddr, parseIpRoute, parseRouteGet } from '../../core/linux/ip.ts'
import { absolutePath } from '../../host/path.ts'
import { readToolOutput } from '../../host/tools.ts'
import type { CollectorContext } from '../collector.ts'
import { existingPaths } from '../read-files.ts'

/** External addresses for `ip route get`, which sends no packets. */
const EXTERNAL_ADDRESSES = { 4: '1.1.1.1', 6: '2606:4700:4700::1111' } as const

/**
 * Collects NICs, addresses, routes and the default route from `ip -j` and /sys/class/net. Throws if iproute2
 * fails.
 */
export const collectNetwork = async (tools: CollectorContext): Promise<NetworkSection> => {
  const ip = (...args: readonly string[]): Promise<string> => runIp(tools, args)
  const links = parseIpAddr(await ip('-d', 'addr'))
  const routes = [
    ...parseIpRoute(await ip('-4', 'route', 'show', 'table', 'all'), 4),
    ...parseIpRoute(await ip('-6', 'route', 'show', 'table', 'all').catch(() => ''), 6),
  ]
  const family = routes.some((route) => route.family === 4 && route.dst === 'default') ? 4 : 6
  const kernel = parseRouteGet(await ip('route', 'get', EXTERNAL_ADDRESSES[family]).catch(() => ''))
  return buildNetworkSection({
    links,
    routes,
    physical: await physicalLinks(),
    kernel,
    vpnPorts: await vpnPorts(tools),
  })
}

const vpnPorts = async ({ host }: CollectorContext): Promise<ReadonlyMap<string, number>> =>
  parseVpnPorts(
    (await host.tools.has('wg')) ? (await host.tools.read('wg', ['show', 'all', 'listen-port'])).stdout : '',
    (await host.files.text(absolutePath('/etc/default/tailscaled'))) ?? '',
  )

const runIp = ({ host }: CollectorContext, args: readonly string[]): Promise<string> =>
  readToolOutput(host.tools, 'ip', ['-j', ...args])

const physicalLinks = async (): Promise<ReadonlySet<string>> => {
  const names = await readdir('/sys/class/net').catch(() => [])
  const deviceOf = (name: string): string => `/sys/class/net/${name}/device`
  const devices = await existingPaths(names.map(deviceOf))
  return new Set(names.filter((name) => devices.has(deviceOf(name))))
}
