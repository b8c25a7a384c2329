import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Returns this machine's IP addresses, excluding loopback. */
export const localAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((addresses) =>
    (addresses ?? []).filter(({ internal }) => !internal).map(({ address }) => address),
  )

/**
 * Returns the addresses of the machine that runs the coordinator's container. A container with its own
 * network can't see the machine's interfaces, so the IP addresses in the advertised URLs are included too.
 */
export const containerHostAddresses = (advertise: readonly string[]): readonly string[] => {
  const advertised = advertise.map((url) => new URL(url).hostname.replaceAll(/[[\]]/g, ''))
  return [...new Set([...localAddresses(), ...advertised.filter((host) => isIP(host) !== 0)])]
}
