import {
  type Finding,
  type HostId,
  type HostView,
  parseCidr,
  type Message,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import { ipFamiliesOf } from '@drover/protocol/spec'
import { finding } from '../../finding.ts'
import { type AddressCriteria, NO_NETWORKS, rankAddresses } from '../../addresses/choose-address.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

type ResolvedNodes = Pick<ResolvedConfig, 'roles' | 'node'>
type ExternalAddresses = NonNullable<ResolvedConfig['external']>
type HostAddress = { readonly id: HostId; readonly host: string; readonly address: ExternalAddresses[HostId] }

type Address = ExternalAddresses[HostId]

/** A host keeps its address for as long as that fits, because a change restarts k3s. */
const choose = (
  host: HostView,
  wanted: AddressCriteria,
  previous: Address | undefined,
): Address | undefined => {
  const suitable = rankAddresses(host.measured?.value ?? NO_NETWORKS, wanted)
    .filter(({ rejection }) => rejection === null)
    .map(({ ip, iface }) => ({ ip, iface }))
  return suitable.find(({ ip }) => ip === previous?.ip) ?? suitable[0] ?? previous
}

const find = (input: ResolveInput, network: string, id: HostId): readonly HostAddress[] => {
  const host = input.view.hosts[id]
  if (host === undefined) return []
  const family = parseCidr(network)?.family ?? ipFamiliesOf(input.spec)[0] ?? 4
  const address = choose(host, { network, family }, input.previous?.external?.[id])
  return address === undefined ? [] : [{ id, host: host.name, address }]
}

/** The external interface must differ from the node interface, and at least one host must have one. */
const checkExternalAddresses = (
  network: string,
  found: readonly HostAddress[],
  node: ResolvedConfig['node'],
): readonly Finding[] => {
  if (found.length === 0) return [finding('fatal', createMessage('finding.external-none', { network }))]
  return found
    .filter(({ id, address }) => node[id]?.iface === address.iface)
    .map(({ id, host, address: { iface } }) =>
      finding('fatal', createMessage('finding.external-same', { host, iface, network }), [id]),
    )
}

/**
 * Chooses each host's external address if the spec sets `network.external`. A host without one is reachable
 * by nodes only.
 */
export const resolveExternalAddresses = (
  input: ResolveInput,
  { roles, node }: ResolvedNodes,
): {
  readonly external: ExternalAddresses
  readonly why: readonly Message[]
  readonly findings: readonly Finding[]
} => {
  const { external: network } = input.spec.network
  if (network === undefined) return { external: {}, why: [], findings: [] }
  const found = (Object.keys(roles) as HostId[]).flatMap((id) => find(input, network, id))
  return {
    external: Object.fromEntries(found.map(({ id, address }) => [id, address])),
    why: found.map(({ host, address }) => createMessage('external.found', { host, network, ...address })),
    findings: checkExternalAddresses(network, found, node),
  }
}
