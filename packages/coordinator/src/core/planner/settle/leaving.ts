import { type Finding, type HostId, quorumOf, say, type Settled } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { isLost } from './roles/candidate.ts'
import { hasRun } from './has-run.ts'
import type { SettleInput } from './settle-input.ts'
import { holdersOf } from '../servers/tolerance.ts'
import { findVolumes } from './leaving-volumes.ts'
import { standingServers } from './standing-servers.ts'
import { nameOf } from '../servers/name-of.ts'

/** Servers can leave only if the cluster keeps its data and its quorum. */
const findServers = (input: SettleInput, settled: Settled): readonly Finding[] => {
  const { previous, spec } = input
  const servers = (settled.leaving ?? []).filter((id) => settled.roles[id] === 'server')
  if (previous === null || servers.length === 0 || !hasRun(input, previous)) return []
  const { stay, voting } = standingServers(input, settled)
  const cannot = (code: 'finding.last-server' | 'finding.last-data'): Finding =>
    finding(
      'fatal',
      say(code, { host: servers.map((id) => nameOf(input, id)).join(', '), cluster: spec.cluster }),
      servers,
    )
  if (previous.etcd === undefined) return servers.includes(previous.seed) ? [cannot('finding.last-data')] : []
  if (stay.length === 0) return [cannot('finding.last-server')]
  const quorum = quorumOf(stay.length)
  const args = {
    hosts: servers.map((id) => nameOf(input, id)).join(', '),
    left: voting.length,
    voters: stay.length,
    quorum,
  }
  return voting.length >= quorum ? [] : [finding('fatal', say('finding.leaves-quorum', args), servers)]
}

/** Removing an etcd member needs a vote, so the surviving members must still have quorum. */
const findLostQuorum = (input: SettleInput, settled: Settled): readonly Finding[] => {
  const { previous, spec } = input
  const lost = (settled.leaving ?? []).filter((id) => isLost(input, id) && settled.roles[id] === 'server')
  if (previous?.etcd === undefined || lost.length === 0) return []
  const sight = { ...input, settled: previous }
  const voters = holdersOf(sight)
  const [voting, quorum] = [
    voters.filter(({ membership }) => membership === 'voter').length,
    quorumOf(voters.length),
  ]
  const args = { cluster: spec.cluster, voting, voters: voters.length, quorum }
  return voting >= quorum ? [] : [finding('fatal', say('finding.lost-quorum', args), lost)]
}

/** If the first server leaves, reports its successor and the new API endpoint for kubeconfigs. */
const findOtherFirst = (input: SettleInput, { seed, apiEndpoint }: Settled): readonly Finding[] => {
  const { previous } = input
  if (previous === null || previous.seed === seed || !hasRun(input, previous)) return []
  const moved =
    previous.apiEndpoint === apiEndpoint
      ? []
      : [finding('note', say('finding.endpoint-moves', { was: previous.apiEndpoint, endpoint: apiEndpoint }))]
  return [
    finding(
      'note',
      say('finding.other-first', { host: nameOf(input, previous.seed), seed: nameOf(input, seed) }),
      [seed],
    ),
    ...moved,
  ]
}

const isCordoned = ({ view }: SettleInput, id: HostId): boolean => view.hosts[id]?.heard.node === 'cordoned'

/** Reports the hosts that leave the cluster, and anything that prevents their removal. */
export const findLeaving = (input: SettleInput, settled: Settled): readonly Finding[] => {
  const leaving = settled.leaving ?? []
  const begun = new Set(input.previous?.leaving ?? [])
  return [
    ...leaving.map((id) =>
      finding(
        input.view.hosts[id] === undefined ? 'fatal' : 'asks',
        say(isLost(input, id) ? 'finding.lost' : 'finding.leaves', {
          host: nameOf(input, id),
          cluster: input.spec.cluster,
        }),
        [id],
      ),
    ),
    ...leaving
      .filter((id) => isCordoned(input, id) && !begun.has(id))
      .map((id) => finding('note', say('finding.cordoned', { host: nameOf(input, id) }), [id])),
    ...findVolumes(input, settled),
    ...findLostQuorum(input, settled),
    ...findServers(input, settled),
    ...findOtherFirst(input, settled),
  ]
}
