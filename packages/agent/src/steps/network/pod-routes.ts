import { isStrictSubnetOf, parseFlannelPodCidrs } from '../../core/k3s/flannel.ts'
import { parseProcRoute6, type ProcRoute6 } from '../../core/linux/proc.ts'
import { routeCidr } from '../../core/linux/default-route.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readRoutes } from '../../host/read/network.ts'
import { FLANNEL_SUBNET_ENV } from '../../host/read/flannel.ts'

const IPV6_ROUTE_FILE = absolutePath('/proc/net/ipv6_route')

/** Routes on these links disappear along with the link. */
const isOfK3s = ({ iface }: ProcRoute6): boolean => /^(?:cni|flannel|lo$)/.test(iface)

/**
 * Finds the routes to other hosts' pod subnets via their node addresses. flannel only creates them with
 * host-gw, and never removes them.
 */
export const findPodRoutes = async (host: HostReader): Promise<readonly ProcRoute6[]> => {
  const pods = parseFlannelPodCidrs((await host.files.text(FLANNEL_SUBNET_ENV)) ?? '')
  if (pods.length === 0) return []
  const four = (await readRoutes(host)).map((route) => ({ iface: route.iface, to: routeCidr(route) }))
  const six = parseProcRoute6((await host.files.text(IPV6_ROUTE_FILE)) ?? '')
  return [...four, ...six].filter((route) => !isOfK3s(route) && isStrictSubnetOf(pods, route.to))
}

/** Removes flannel's host-gw routes and returns a description of each. */
export const removePodRoutes = async (host: HostWriter): Promise<readonly string[]> => {
  const found = await findPodRoutes(host)
  for (const { to, iface } of found)
    await host.tools.change('ip', [to.includes(':') ? '-6' : '-4', 'route', 'delete', to, 'dev', iface])
  return found.map(({ to, iface }) => `route ${to} dev ${iface}`)
}
