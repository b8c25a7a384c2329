import type { HostId, HostView, View } from '@drover/protocol'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const hostWithout = (host: HostView, vip: string): HostView =>
  host.measured?.value.addresses.some(({ ip }) => ip === vip) === true
    ? {
        ...host,
        measured: {
          ...host.measured,
          value: {
            ...host.measured.value,
            addresses: host.measured.value.addresses.filter(({ ip }) => ip !== vip),
          },
        },
      }
    : host

/**
 * Removes the virtual IP from the addresses of all hosts and of the coordinator. It can move at any time, so
 * it identifies no host.
 */
export const withoutVipAddress = (input: ResolveInput): ResolveInput => {
  const vip = input.approved?.vip?.address
  if (vip === undefined) return input
  const { view, coordinator } = input
  const hosts = Object.fromEntries(
    (Object.entries(view.hosts) as [HostId, HostView][]).map(([id, host]) => [id, hostWithout(host, vip)]),
  ) as View['hosts']
  return {
    ...input,
    view: { ...view, hosts },
    ...(coordinator === undefined
      ? {}
      : { coordinator: { ...coordinator, addresses: coordinator.addresses.filter((ip) => ip !== vip) } }),
  }
}
