import { createMessage, type Finding, type HostId, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { finding } from '../finding.ts'
import { isDeclaredLost } from '../cluster-state/role-candidate.ts'
import {
  hasClusterEverStarted,
  nonVotersOf,
  quorumMembersOf,
  remainingServersOf,
  votesOf,
} from '../cluster-state/servers.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { hasEtcdData } from '../cluster-state/datastore.ts'
import { checkVolumeLoss } from './check-volume-loss.ts'
import { incarnationOf, previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'
import { afterHandover } from './advance-role-changes.ts'
import { checkRoleChanges } from './check-role-changes.ts'

/**
 * A move of the whole cluster starts a new etcd. Servers that never joined that one leave without a vote,
 * whether this plan makes the move or finishes it.
 */
const needNoVote = (
  { previous, view }: ResolveInput,
  { move, incarnation, seed }: ResolvedConfig,
  servers: readonly HostId[],
): boolean =>
  (move !== undefined && incarnation !== previous?.incarnation) ||
  servers.every((id) => {
    const { claim, k3s } = view.hosts[id]?.own ?? {}
    const isSetAside = previous?.move !== undefined && k3s?.wasActive === false
    return isSetAside || (claim?.incarnation ?? Infinity) < incarnationOf(view.hosts[seed])
  })

/** While etcd has a quorum, a server with a new address joins again before any other leaves. */
const willRejoin = (input: ResolveInput, resolved: ResolvedConfig, id: HostId): boolean => {
  const { previous, view } = input
  const host = view.hosts[id]
  return (
    previous !== null &&
    host?.online.value === true &&
    nonVotersOf({ ...input, resolved: previous }).has(id) &&
    previousEtcdAddressOf({ view, resolved }, { ...host, id }) !== null
  )
}

/** Servers can leave only if the cluster keeps its data and its quorum. */
const checkRemainingServers = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { previous, spec } = input
  const servers = (resolved.leaving ?? []).filter((id) => resolved.roles[id] === 'server')
  if (previous === null || servers.length === 0 || !hasClusterEverStarted(input, previous)) return []
  const { stay, voting } = remainingServersOf(input, resolved)
  const hosts = servers.map((id) => hostNameOf(input, id)).join(', ')
  const cannot = (code: 'finding.last-server' | 'finding.last-data'): Finding =>
    finding('fatal', createMessage(code, { host: hosts, cluster: spec.cluster }), servers)
  if (!hasEtcdData(previous, input.view))
    return servers.includes(previous.seed) ? [cannot('finding.last-data')] : []
  if (stay.length === 0) return [cannot('finding.last-server')]
  const quorum = quorumOf(stay.length)
  const args = { cluster: spec.cluster, hosts, left: voting.length, voters: stay.length, quorum }
  const rejoining = stay.filter((id) => willRejoin(input, resolved, id))
  return voting.length + rejoining.length >= quorum || needNoVote(input, resolved, servers)
    ? []
    : [finding('fatal', createMessage('finding.leaves-quorum', args), servers)]
}

/** Removing an etcd member needs a vote, so the surviving members must still have quorum. */
const checkQuorumWithoutLost = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { previous, spec } = input
  const lost = (resolved.leaving ?? []).filter(
    (id) => isDeclaredLost(input, id) && resolved.roles[id] === 'server',
  )
  if (
    previous === null ||
    !hasEtcdData(previous, input.view) ||
    lost.length === 0 ||
    needNoVote(input, resolved, lost)
  )
    return []
  const observation = { ...input, resolved: previous }
  const { voting, voters, quorum } = votesOf(observation)
  const offline = quorumMembersOf(observation).filter(({ online }) => !online.value)
  const without = offline.map(({ name }) => name).join(' ') || 'HOST'
  const args = { cluster: spec.cluster, voting, voters, quorum, without }
  return voting >= quorum ? [] : [finding('fatal', createMessage('finding.lost-quorum', args), lost)]
}

/** If the first server leaves, reports its successor and the new API endpoint for kubeconfigs. */
const checkFirstServerChange = (
  input: ResolveInput,
  { seed, apiEndpoint }: ResolvedConfig,
): readonly Finding[] => {
  const { previous, spec } = input
  if (previous === null || previous.seed === seed || !hasClusterEverStarted(input, previous)) return []
  const moved =
    previous.apiEndpoint === apiEndpoint
      ? []
      : [
          finding(
            'note',
            createMessage('finding.endpoint-moves', {
              cluster: spec.cluster,
              was: previous.apiEndpoint,
              endpoint: apiEndpoint,
            }),
          ),
        ]
  return [
    finding(
      'note',
      createMessage('finding.other-first', {
        host: hostNameOf(input, previous.seed),
        seed: hostNameOf(input, seed),
      }),
      [seed],
    ),
    ...moved,
  ]
}

/** Reports the hosts that leave the cluster, and anything that prevents their removal. */
export const checkLeavingHosts = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const leaving = resolved.leaving ?? []
  return [
    ...leaving
      .filter((id) => nextRoleOf(resolved, id) === undefined)
      .map((id) =>
        finding(
          input.view.hosts[id] === undefined ? 'fatal' : 'asks',
          createMessage(isDeclaredLost(input, id) ? 'finding.lost' : 'finding.leaves', {
            host: hostNameOf(input, id),
            cluster: input.spec.cluster,
          }),
          [id],
        ),
      ),
    ...checkRoleChanges(input, resolved),
    ...checkVolumeLoss(input, resolved),
    ...checkQuorumWithoutLost(input, resolved),
    ...checkRemainingServers(input, resolved),
    ...checkFirstServerChange(input, afterHandover({ ...input, resolved }) ?? resolved),
  ]
}
