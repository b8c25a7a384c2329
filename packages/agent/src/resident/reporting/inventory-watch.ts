// Collecting the inventory starts a process, so it is done rarely. These cheap polls find the changes that
// shouldn't wait for that.
import { readFileSync, statSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { K3S_LAYOUT } from '@drover/protocol'
import { CONTAINER_NAMES } from '../../core/inventory/link-kinds.ts'
import { CERTIFICATE_FILES } from '../../core/k3s/certificates.ts'

export type InventoryWatch = { readonly poll: () => void }

/**
 * Calls back when `read` returns something else than at the last poll. The first poll only records a
 * baseline.
 */
export const createInventoryWatch = (onChange: () => void, read: () => string): InventoryWatch => {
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

/** Returns the modification times of k3s's certificates. An agent has a subset of a server's. */
export const readCertificateTimes = (data: string = K3S_LAYOUT.data): string =>
  CERTIFICATE_FILES.server.leaves
    .map((file) => statSync(`${data}/${file}`, { throwIfNoEntry: false })?.mtimeMs)
    .join()

/**
 * Returns the addresses and IPv4 routes. Those of containers are left out, because they change with every pod
 * and every Node that joins.
 */
export const readNetwork = (): string => {
  const addresses = Object.entries(networkInterfaces()).flatMap(([name, list]) =>
    (list ?? [])
      .filter((one) => !one.internal && !one.address.startsWith('fe80:') && !CONTAINER_NAMES.test(name))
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
      .filter(([iface = '']) => !CONTAINER_NAMES.test(iface))
      .map(([iface, dst, via, , , , metric, mask]) => [iface, dst, via, metric, mask].join(' '))
      .join('\n')
  } catch {
    return ''
  }
}
