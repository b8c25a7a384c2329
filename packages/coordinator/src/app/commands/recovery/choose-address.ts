import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { ADVERTISE_HINT, refuseCommand } from '../arguments.ts'
import type { Settings } from '../../../system/data-dir.ts'
import { localAddresses } from '../../../system/local-addresses.ts'

export type Network = {
  readonly addresses: readonly string[]
  readonly resolve: (host: string) => Promise<readonly string[]>
  /**
   * Returns the source address that this machine would use to reach `address`. For null, returns the address
   * of the default route's interface.
   */
  readonly sourceFor: (address: string | null) => Promise<string | null>
}

const defaultRouteAddress = async (): Promise<string | null> => {
  const routes = await readFile('/proc/net/route', 'utf8').catch(() => '')
  const device = /^(\S+)\t0{8}\t/m.exec(routes)?.[1] ?? ''
  return networkInterfaces()[device]?.find(({ family }) => family === 'IPv4')?.address ?? null
}

/** Connecting a UDP socket chooses a route and sends nothing. */
const routeSource = async (address: string): Promise<string | null> => {
  await using socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  try {
    socket.connect(9, address)
    await once(socket, 'connect')
    return socket.address().address
  } catch {
    return null
  }
}

export const machineNetwork = (): Network => ({
  addresses: localAddresses(),
  resolve: async (host) => (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => address),
  sourceFor: (address) => (address === null ? defaultRouteAddress() : routeSource(address)),
})

const isLocal = (address: string, { addresses }: Network): boolean =>
  addresses.includes(address) || address.startsWith('127.') || address === '::1'

const addressesOf = (url: string, network: Network): Promise<readonly string[]> =>
  network.resolve(new URL(url).hostname.replaceAll(/[[\]]/g, ''))

/** Selects the URLs that lead to this machine. */
export const localUrlsOf = async (urls: readonly string[], network: Network): Promise<string[]> => {
  const resolved = await Promise.all(urls.map((url) => addressesOf(url, network)))
  return urls.filter((_, index) => resolved[index]?.some((address) => isLocal(address, network)))
}

const chooseUrls = async ({ advertise, listen }: Settings, network: Network): Promise<string[]> => {
  const kept = await localUrlsOf(advertise, network)
  if (kept.length > 0) return kept
  const [old = null] = await addressesOf(advertise[0] ?? '', network)
  const address =
    (await network.sourceFor(old)) ??
    (await network.sourceFor(null)) ??
    network.addresses.find((one) => !one.startsWith('fe80:')) ??
    refuseCommand(ADVERTISE_HINT)
  return [`https://${isIPv6(address) ? `[${address}]` : address}:${String(listen.port)}`]
}

/**
 * Adapts the old coordinator's settings to this machine. The port is kept, because hosts search for the
 * coordinator on that port.
 */
export const settingsForThisMachine = async (
  old: Settings,
  given: readonly string[],
  network: Network,
): Promise<Settings> => {
  const advertise = given.length > 0 ? [...given] : await chooseUrls(old, network)
  const isUnchanged = advertise.every((url) => old.advertise.includes(url))
  if (isUnchanged && isLocal(old.listen.host, network)) return { ...old, advertise }
  const needsIpv6 = isIPv6(old.listen.host) || advertise.some((url) => url.startsWith('https://['))
  return { ...old, advertise, listen: { ...old.listen, host: needsIpv6 ? '::' : '0.0.0.0' } }
}

/** A rehearsal's coordinator has the real one's keys, so no other machine may reach it. */
export const settingsForRehearsal = (old: Settings): Settings => ({
  ...old,
  advertise: [`https://127.0.0.1:${String(old.listen.port)}`],
  listen: { ...old.listen, host: '127.0.0.1' },
})
