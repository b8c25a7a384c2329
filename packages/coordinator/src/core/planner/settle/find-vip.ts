import {
  type Finding,
  type HostId,
  holds,
  type HostView,
  parseCidr,
  type Said,
  say,
  serversOf,
  type Settled,
} from '@drover/protocol'
import { isByKubeVip, serverNics } from '../addons/kube-vip.ts'
import { finding } from '../findings/finding.ts'
import type { SettleInput } from './settle-input.ts'

type At = { readonly id: HostId; readonly host: HostView; readonly vip: string }

/** The address can't be a virtual IP if a host or its gateway already has it. */
const takenBy = ({ host, vip }: Omit<At, 'id'>): Said | null => {
  const { addresses = [], defaultEvidence = '' } = host.measured?.value ?? {}
  if (addresses.some(({ ip }) => ip === vip)) return say('finding.vip-host', { host: host.name, vip })
  return / via (\S+)/.exec(defaultEvidence)?.[1] === vip
    ? say('finding.vip-gateway', { host: host.name, vip })
    : null
}

/** Clients find the virtual IP by ARP, so it must be in the server's own network. */
const outside = ({ host, vip }: At, place: Settled['node'][HostId] | undefined): Said | null => {
  const own = host.measured?.value.addresses.find(({ ip }) => ip === place?.ip)
  if (own === undefined) return null
  const network = `${own.ip}/${String(own.prefix)}`
  const args = { host: host.name, vip, network, iface: own.iface }
  if (own.prefix === 32) return say('finding.vip-alone', args)
  const cidr = parseCidr(network)
  return cidr === null || holds(cidr, vip) ? null : say('finding.vip-outside', args)
}

/** A server that already runs keepalived for it needs no further packages. */
const lacking = ({ host, vip }: At): Said | null => {
  const { text, lacks } = host.own.vip
  return text !== null || lacks === null
    ? null
    : say('finding.vip-tools', { host: host.name, vip, packages: lacks })
}

/** kube-vip's lease needs a majority of the servers, and all its pods use the same interface name. */
const unlikeKubeVip = ({ spec }: SettleInput, settled: Settled): readonly Finding[] => {
  const vip = spec.vip?.address ?? ''
  const nics = serverNics(settled)
  return [
    ...(serversOf(spec) === 2 ? [finding('fatal', say('finding.vip-two', { vip }))] : []),
    ...(serversOf(spec) === 1 ? [finding('note', say('finding.vip-one', { vip }))] : []),
    ...(nics.length > 1 ? [finding('fatal', say('finding.vip-nics', { vip, nics: nics.join(', ') }))] : []),
  ]
}

/**
 * Reports problems with the virtual IP: it is already in use, it is outside a server's network, or a server
 * can't hold it.
 */
export const findVip = (input: SettleInput, settled: Settled): readonly Finding[] => {
  const { roles, node, leaving } = settled
  const isByPods = isByKubeVip(input.spec)
  const vip = input.spec.vip?.address
  if (vip === undefined) return []
  const hosts = Object.entries(input.view.hosts) as [HostId, HostView][]
  const taken = hosts.flatMap(([id, host]) => {
    const said = takenBy({ host, vip })
    return said === null ? [] : [finding('fatal', said, [id])]
  })
  const unfit = hosts
    .filter(([id]) => roles[id] === 'server' && leaving?.includes(id) !== true)
    .flatMap(([id, host]) => {
      const at = { id, host, vip }
      return [outside(at, node[id]), isByPods ? null : lacking(at)].flatMap((said) =>
        said === null ? [] : [finding('fatal', said, [id])],
      )
    })
  return [...taken.slice(0, 1), ...unfit, ...(isByPods ? unlikeKubeVip(input, settled) : [])]
}
