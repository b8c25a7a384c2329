import type { HostId, HostView, View } from '@drover/protocol'
import type { SettleInput } from './settle-input.ts'

const hostWithout = (host: HostView, shared: string): HostView =>
  host.measured?.value.addresses.some(({ ip }) => ip === shared) === true
    ? {
        ...host,
        measured: {
          ...host.measured,
          value: {
            ...host.measured.value,
            addresses: host.measured.value.addresses.filter(({ ip }) => ip !== shared),
          },
        },
      }
    : host

/**
 * Removes the virtual IP from the addresses of all hosts and of the coordinator. It can move at any time, so
 * it identifies no host.
 */
export const withoutShared = (input: SettleInput): SettleInput => {
  const shared = input.approved?.vip?.address
  if (shared === undefined) return input
  const { view, coordinator } = input
  const hosts = Object.fromEntries(
    (Object.entries(view.hosts) as [HostId, HostView][]).map(([id, host]) => [id, hostWithout(host, shared)]),
  ) as View['hosts']
  return {
    ...input,
    view: { ...view, hosts },
    ...(coordinator === undefined
      ? {}
      : { coordinator: { ...coordinator, addresses: coordinator.addresses.filter((ip) => ip !== shared) } }),
  }
}
