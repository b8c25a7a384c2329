import {
  type Finding,
  type HostId,
  quorumOf,
  createMessage,
  type ResolvedConfig,
  formatNameList,
} from '@drover/protocol'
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

/**
 * Checks servers whose IP address changes. Each must leave etcd and rejoin, so the others need quorum without
 * it. Also warns if kubeconfigs point to the old address.
 */
export const checkAddressChanges = (
  input: ResolveInput,
  { node, apiEndpoint }: ResolvedConfig,
): readonly Finding[] => {
  const { previous, view, spec } = input
  const moved = serversWithNewAddress(input, node)
  if (previous === null || moved.length === 0) return []
  const voters = Object.values(previous.roles).filter((role) => role === 'server').length
  const [left, quorum] = [voters - moved.length, quorumOf(voters)]
  const hosts = formatNameList(moved.map((id) => view.hosts[id]?.name ?? id))
  const had = moved.map((id) => previous.node[id]?.ip).join(', ')
  if (previous.etcd !== undefined && left < quorum)
    return [
      finding('fatal', createMessage('finding.moved-quorum', { hosts, had, left, voters, quorum }), moved),
    ]
  const args = { cluster: spec.cluster, had: previous.apiEndpoint, endpoint: apiEndpoint }
  return previous.apiEndpoint === apiEndpoint
    ? []
    : [finding('asks', createMessage('finding.moved-endpoint', args))]
}
