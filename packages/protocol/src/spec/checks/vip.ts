import { VIP_SETTINGS } from '../../k3s/vip.ts'
import { cidrContains, cidrStringsOverlap, parseCidr } from '../../net/cidr.ts'
import { cidrsIn, familyOf } from '../../net/comma-list.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { unroutableReason } from './names.ts'

const vipError = ({ network }: ClusterSpec, address: string): string | null => {
  const own = (['pods', 'services'] as const).find((field) =>
    cidrsIn(network[field]).some((cidr) => cidrStringsOverlap(`${address}/32`, cidr)),
  )
  if (own !== undefined) return `lies in network.${own} ${network[own]}, which is only for the cluster itself`
  if (familyOf(cidrsIn(network.pods)[0] ?? '') !== 4)
    return "doesn't work yet for a cluster with IPv6 addresses, unless network.pods starts with an IPv4 range"
  const nodes = parseCidr(cidrsIn(network.node).find((cidr) => familyOf(cidr) === 4) ?? '')
  return nodes === null || cidrContains(nodes, address)
    ? unroutableReason(address)
    : `lies outside of network.node ${network.node ?? ''}, where the servers have their addresses`
}

/**
 * Checks that the virtual IP is an address that a server could have, and that the cluster doesn't already use
 * it.
 */
export const checkVip = (spec: ClusterSpec): readonly SpecIssue[] => {
  const address = spec.vip?.address
  const reason = address === undefined ? null : vipError(spec, address)
  const at =
    spec.vip?.by === 'kube-vip'
      ? (spec.addons ?? []).findIndex(({ name }) => name === VIP_SETTINGS.manifest)
      : -1
  return [
    ...(reason === null ? [] : [{ path: ['vip', 'address'], value: address, reason }]),
    ...(at === -1
      ? []
      : [
          {
            path: ['addons', at, 'name'],
            value: VIP_SETTINGS.manifest,
            reason: 'is what vip installs: choose another name',
          },
        ]),
  ]
}
