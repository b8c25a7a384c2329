import type { HostId, HostView, PlannerInput, View, VipConfig } from '@drover/protocol'
import { isLeaving, type Member, membersOf, serverIdsOf } from '../cluster-state/members.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const peerServerIps = (input: PlannerInput, id: HostId): readonly string[] =>
  serverIdsOf(input.resolved.roles)
    .filter((other) => other !== id && !isLeaving(input, other))
    .flatMap((other) => input.resolved.node[other]?.ip ?? [])

/** Returns a member's keepalived settings for the virtual IP, or null if it doesn't run keepalived. */
export const desiredVip = (
  input: PlannerInput,
  { id, role }: Pick<Member, 'id' | 'role'>,
): VipConfig | null => {
  const { vip } = input.spec
  const address = input.resolved.node[id]
  return vip?.by !== 'keepalived' || role === 'agent' || isLeaving(input, id) || address === undefined
    ? null
    : {
        address: vip.address,
        iface: address.iface,
        self: address.ip,
        peers: peerServerIps(input, id).toSorted(),
      }
}

/** Returns the online servers that hold the virtual IP. Offline ones are left out, because they may be down. */
export const vipHolders = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ own, online }) => own.vip.holds && online.value)

/**
 * True if a server holds the virtual IP or the cluster has none. Always true when previewing a plan's later
 * steps.
 */
export const isVipHeld = (input: PlannerInput): boolean =>
  input.spec.vip === undefined || input.isPredicted === true || vipHolders(input).length > 0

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
