import { type Finding, type HostId, parseCidr, type Said, say, type Settled } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { chooseAddress } from './address.ts'
import type { SettleInput } from './settle-input.ts'

type Chosen = Pick<Settled, 'roles' | 'node'>
type Places = NonNullable<Settled['external']>
type Found = { readonly id: HostId; readonly host: string; readonly place: Places[HostId] }

const find = (input: SettleInput, network: string, id: HostId): readonly Found[] => {
  const host = input.view.hosts[id]
  if (host === undefined) return []
  const family = parseCidr(network)?.family ?? parseCidr(input.spec.network.pods)?.family ?? 4
  const chosen = chooseAddress(host, { network, family })
  const place = chosen === null ? input.previous?.external?.[id] : { ip: chosen.ip, iface: chosen.iface }
  return place === undefined ? [] : [{ id, host: host.name, place }]
}

/** The external interface must differ from the node interface, and at least one host must have one. */
const against = (network: string, found: readonly Found[], node: Settled['node']): readonly Finding[] => {
  if (found.length === 0) return [finding('fatal', say('finding.external-none', { network }))]
  return found
    .filter(({ id, place }) => node[id]?.iface === place.iface)
    .map(({ id, host, place: { iface } }) =>
      finding('fatal', say('finding.external-same', { host, iface, network }), [id]),
    )
}

/**
 * Chooses each host's external address if the spec sets `network.external`. A host without one is reachable
 * by nodes only.
 */
export const settleExternal = (
  input: SettleInput,
  { roles, node }: Chosen,
): { readonly external: Places; readonly why: readonly Said[]; readonly findings: readonly Finding[] } => {
  const { external: network } = input.spec.network
  if (network === undefined) return { external: {}, why: [], findings: [] }
  const found = (Object.keys(roles) as HostId[]).flatMap((id) => find(input, network, id))
  return {
    external: Object.fromEntries(found.map(({ id, place }) => [id, place])),
    why: found.map(({ host, place }) => say('external.found', { host, network, ...place })),
    findings: against(network, found, node),
  }
}
