import { type Finding, type HostId, quorumOf, say, type Settled, shortNames } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import type { SettleInput } from './settle-input.ts'

/** Returns the servers that have run at one address and are getting another. */
export const moversOf = ({ previous, view }: SettleInput, node: Settled['node']): readonly HostId[] =>
  (Object.keys(node) as HostId[]).filter(
    (id) =>
      previous?.roles[id] === 'server' &&
      view.hosts[id]?.own.k3s?.wasActive === true &&
      previous.node[id]?.ip !== node[id]?.ip,
  )

/**
 * A moved etcd member must leave and rejoin, so the other servers need quorum without it. Kubeconfigs may
 * also point to the old address.
 */
export const findMoves = (input: SettleInput, { node, apiEndpoint }: Settled): readonly Finding[] => {
  const { previous, view, spec } = input
  const movers = moversOf(input, node)
  if (previous === null || movers.length === 0) return []
  const voters = Object.values(previous.roles).filter((role) => role === 'server').length
  const [left, quorum] = [voters - movers.length, quorumOf(voters)]
  const hosts = shortNames(movers.map((id) => view.hosts[id]?.name ?? id))
  const had = movers.map((id) => previous.node[id]?.ip).join(', ')
  if (previous.etcd !== undefined && left < quorum)
    return [finding('fatal', say('finding.moved-quorum', { hosts, had, left, voters, quorum }), movers)]
  const args = { cluster: spec.cluster, had: previous.apiEndpoint, endpoint: apiEndpoint }
  return previous.apiEndpoint === apiEndpoint ? [] : [finding('asks', say('finding.moved-endpoint', args))]
}
