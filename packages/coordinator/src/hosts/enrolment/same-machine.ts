import { type Message, createMessage } from '@drover/protocol'
import type { HelloBody } from '@drover/protocol/wire'
import type { HostRow } from '../../store/hosts.ts'

/** Derives an unused host name from a hostname: lower case, without the domain, and numbered if already taken. */
export const uniqueHostName = (others: readonly HostRow[], hostname: string): string => {
  const base =
    (hostname.toLowerCase().split('.')[0] ?? '')
      .replaceAll(/[^a-z0-9-]/g, '-')
      .replaceAll(/^-+|-+$/g, '')
      .slice(0, 55) || 'host'
  const taken = new Set(others.map((host) => host.name))
  for (let number = 1; ; number++) {
    const name = number === 1 ? base : `${base}-${String(number)}`
    if (!taken.has(name) && name !== 'local') return name
  }
}

/**
 * Reports known hosts that look like the same machine as a new host, without merging them. The same
 * machine-id with a different product UUID or MACs means a cloned template. If all three match (a missing
 * product UUID matches another missing one), the machine was reinstalled.
 */
export const duplicateMachineFindings = (others: readonly HostRow[], hello: HelloBody): Message[] => {
  const host = hello.hostname
  return others
    .filter((other) => other.state !== 'revoked' && same(other.machine.machineId, hello.machine.machineId))
    .map((other) =>
      other.machine.productUuid === hello.machine.productUuid && same(other.machine.macs, hello.machine.macs)
        ? createMessage('host.reinstalled', { host, other: other.name })
        : createMessage('host.same-machine', { host, other: other.name }),
    )
}

const same = (a: string | null, b: string | null): boolean => a !== null && a === b
