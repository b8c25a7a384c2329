import { networkInterfaces } from 'node:os'
import type { K3sOptions } from '../config/options.ts'
import { readText } from '../files.ts'
import { FatalError } from '../log.ts'

const firstV4 = (device: string): string | undefined =>
  networkInterfaces()[device]?.find((address) => address.family === 'IPv4')?.address

/** Returns the loopback address of the same IP family as the node address, as k3s does. */
export const loopbackOf = (ip: string): string => (ip.includes(':') ? '::1' : '127.0.0.1')

/** The device of the default route with the lowest metric, from `/proc/net/route`. */
export function defaultRouteInterface(table: string): string | undefined {
  return table
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[1] === '00000000' && fields[7] === '00000000')
    .sort((a, b) => Number(a[6]) - Number(b[6]))[0]?.[0]
}

/** Checks that the interface named by the `flannel-iface` option exists. @throws FatalError if it doesn't */
export function checkFlannelInterface(options: K3sOptions): void {
  const device = options.one('flannel-iface') ?? ''
  if (device !== '' && networkInterfaces()[device] === undefined)
    throw new FatalError(`Error: unable to find interface ${device}: route ip+net: no such network interface`)
}

/**
 * Chooses the node address: `node-ip`, else the address of `flannel-iface`, else that of the default route's
 * device.
 *
 * @throws FatalError if there is none
 */
export function chooseNodeIp(options: K3sOptions): string {
  const given = options.all('node-ip')[0]
  if (given !== undefined && given !== '') return given
  const device = options.one('flannel-iface')
  if (device !== undefined && device !== '') {
    const address = firstV4(device)
    if (address === undefined) throw new FatalError(`Error: failed to find ip of interface ${device}`)
    return address
  }
  const found = defaultRouteInterface(readText('/proc/net/route') ?? '')
  const address = found === undefined ? undefined : firstV4(found)
  if (address === undefined)
    throw new FatalError('Error: no default routes found in "/proc/net/route" or "/proc/net/ipv6_route"')
  return address
}
