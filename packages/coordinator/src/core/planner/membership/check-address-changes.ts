import {
  type Finding,
  type HostId,
  createMessage,
  type ResolvedConfig,
  formatNameList,
} from '@drover/protocol'
import { mustClusterMove, withQuorum } from './must-cluster-move.ts'
import { checkCidrOverlap } from '../preflight/checks/network.ts'
import { isSamePlace } from '../addresses/address-moves.ts'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

/** Returns the servers that have run at one address and are getting another. */
export const serversWithNewAddress = (
  { previous, view }: ResolveInput,
  node: ResolvedConfig['node'],
): readonly HostId[] =>
  (Object.keys(node) as HostId[]).filter(
    (id) =>
      previous?.roles[id] === 'server' &&
      view.hosts[id]?.own.k3s?.wasActive === true &&
      previous.node[id]?.ip !== node[id]?.ip,
  )

/** Only an operator's apply moves a whole cluster. A restore onto a host replaces its data anyway. */
const checkQuorumStays = (input: ResolveInput, { node }: ResolvedConfig): readonly Finding[] => {
  const { previous, view, spec } = input
  if (previous === null || input.etcdLogs !== undefined || input.isRestore === true) return []
  const judged = withQuorum(input, previous)
  if (!mustClusterMove(judged, node)) return []
  const { voters, needed } = judged.quorum
  const moved = serversWithNewAddress(input, node)
  const message = createMessage('finding.moved-quorum', {
    cluster: spec.cluster,
    hosts: formatNameList(moved.map((id) => view.hosts[id]?.name ?? id)),
    had: moved.map((id) => previous.node[id]?.ip).join(', '),
    left: voters.filter(({ host }) => moved.every((id) => id !== host)).length,
    voters: voters.length,
    quorum: needed,
  })
  return [finding('fatal', message, moved)]
}

/**
 * Refuses a member's new address if its network overlaps that of the pods or Services. Its other addresses
 * and routes aren't checked, because the running cluster adds some in those ranges.
 */
export const checkMovedNetworks = (
  input: ResolveInput,
  { node, roles }: ResolvedConfig,
): readonly Finding[] =>
  Object.entries(input.previous?.node ?? {}).flatMap(([key, before]) => {
    const id = key as HostId
    const host = input.view.hosts[id]
    const now = node[id]
    if (host?.measured === undefined || now === undefined || isSamePlace(before, now)) return []
    const addresses = host.measured.value.addresses.filter(({ ip }) => ip === now.ip || ip === now.secondIp)
    const measured = { ...host.measured.value, addresses, routes: [] }
    const faults = checkCidrOverlap({
      host,
      measured,
      role: roles[id] ?? 'agent',
      spec: input.spec,
      servers: [],
    })
    return (faults ?? []).map(([, args]) =>
      finding('fatal', createMessage('finding.moved-overlap', { host: host.name, ...args }), [id]),
    )
  })

/** Checks servers whose IP address changes, and warns if kubeconfigs point to the old address. */
export const checkAddressChanges = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { previous, spec } = input
  if (previous === null || serversWithNewAddress(input, resolved.node).length === 0) return []
  const refusal = checkQuorumStays(input, resolved)
  if (refusal.length > 0 || previous.apiEndpoint === resolved.apiEndpoint) return refusal
  const args = { cluster: spec.cluster, had: previous.apiEndpoint, endpoint: resolved.apiEndpoint }
  return [finding('asks', createMessage('finding.moved-endpoint', args))]
}
