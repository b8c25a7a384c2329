import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'

/** Calls back when one of this host's addresses or IPv4 routes was added or removed since the last poll. */
export type NetworkWatch = { readonly poll: () => void }

/**
 * A poll is cheap (two system calls and one small file), so it runs with every heartbeat. The first poll only
 * records a baseline.
 */
export const createNetworkWatch = (onChange: () => void, read: () => string = readNetwork): NetworkWatch => {
  let last: string | null = null
  return {
    poll: () => {
      const now = orNull(read)
      if (now === null) return
      if (last !== null && last !== now) onChange()
      last = now
    },
  }
}

/** Returns null if the read throws, so that the host's facts are still reported. The next poll tries again. */
const orNull = (read: () => string): string | null => {
  try {
    return read()
  } catch {
    return null
  }
}

/** Link-local addresses come and go with every container and are left out. */
const readNetwork = (): string => {
  const addresses = Object.entries(networkInterfaces()).flatMap(([name, list]) =>
    (list ?? [])
      .filter((one) => !one.internal && !one.address.startsWith('fe80:'))
      .map((one) => `${name} ${one.cidr ?? one.address}`),
  )
  return [...addresses.toSorted(), readRoutes()].join('\n')
}

/** Reads the IPv4 routes from /proc/net/route, leaving out the usage counters. */
const readRoutes = (): string => {
  try {
    const lines = readFileSync('/proc/net/route', 'utf8').trim().split('\n').slice(1)
    return lines
      .map((line) => line.split(/\s+/))
      .map(([iface, dst, via, , , , metric, mask]) => [iface, dst, via, metric, mask].join(' '))
      .join('\n')
  } catch {
    return ''
  }
}
