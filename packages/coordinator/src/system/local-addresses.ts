import { networkInterfaces } from 'node:os'

/** Returns this machine's IP addresses, excluding loopback. */
export const localAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((addresses) =>
    (addresses ?? []).filter(({ internal }) => !internal).map(({ address }) => address),
  )
