// A database that is behind its hosts catches up in one step, before the cluster is planned again.
import { compareNames, formatNameList, createMessage, type HostId, type Time } from '@drover/protocol'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import { confirmRecord, type Testimony } from '../../core/planner/resolve/confirm-record.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, PlanningDeps } from '../../fleet/context.ts'
import { addressOfPeer } from '../../fleet/state/etcd-member-list.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { configuredIpOf, knownMemberListOf } from '../../fleet/state/quorum.ts'
import { formerMembersOf } from '../../fleet/state/replaced-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { previewInputOf } from '../plans/resolve-spec.ts'

/** Call it while holding the lock, and while no run is at work. */
export const catchUpRecord = async (context: CommitDeps & PlanningDeps, name: string): Promise<void> => {
  const { state, now } = context
  const cluster = state.clusters.get(name)
  if (cluster === undefined || state.recovery.restore === null) return
  const { spec, resolved: previous } = cluster
  const outsiders = formerMembersOf(state, cluster).filter((host) => isHostOnline(state, host))
  const differs = (host: HostRow): boolean =>
    (host.facts?.value.facts.claim?.incarnation ?? 0) > previous.incarnation ||
    (configuredIpOf(host) ?? previous.node[host.id]?.ip) !== previous.node[host.id]?.ip ||
    (host.facts?.value.facts.k3s?.role === 'server' && previous.roles[host.id] === 'agent')
  if (outsiders.length === 0 && !memberHostsOf(state, previous.roles).some(differs)) return

  const testimony = testimonyOf(state, cluster, now())
  if (testimony === null) return
  const input = previewInputOf(
    context,
    spec,
    outsiders.map(({ id }) => id),
  )
  const confirmed = confirmRecord({ ...input, previous, artifacts: previous.artifacts }, testimony)
  if (confirmed === null) return

  const { resolved } = confirmed
  // Labels are lost with the database too, and without them the next plan would take these members out.
  const labelled = confirmed.hosts.flatMap((id): HostRow | [] => {
    const host = state.hosts.get(id)
    const role = resolved.roles[id]
    if (host === undefined || role === undefined || role === previous.roles[id]) return []
    const { select } = (role === 'server' ? spec.servers : spec.agents) ?? {}
    return { ...host, labels: { ...host.labels, ...select } }
  })
  const hosts = formatNameList(confirmed.hosts.map((id) => hostNameOf(state, id)).toSorted(compareNames))
  await commit(context, {
    clusters: [{ ...cluster, generation: cluster.generation + 1, resolved }],
    hosts: labelled,
    events: [
      { at: now(), cluster: name, said: createMessage('recovery.caught-up', { cluster: name, hosts }) },
    ],
  })
}

const testimonyOf = (state: FleetState, cluster: ClusterRow, now: Time): Testimony | null => {
  const connected = (id: HostId | undefined): readonly HostRow[] => {
    const host = id && state.hosts.get(id)
    return host?.facts && isHostOnline(state, host) && hasFreshReport(host.facts, now) ? [host] : []
  }
  const witnessOf = ({ id, facts }: HostRow): Testimony['witnesses'][number] => ({
    id,
    nodes: new Map(Object.values(facts?.value.cluster?.nodes ?? {}).map(({ name, ip }) => [name, ip])),
  })

  const [first] = connected(cluster.resolved.seed)
  const { k3s, claim } = first?.facts?.value.facts ?? {}
  if (first !== undefined && k3s?.datastore === 'sqlite' && claim?.cluster === cluster.name)
    return {
      incarnation: claim.incarnation,
      voters: [{ host: first.id, ip: configuredIpOf(first) ?? '' }],
      witnesses: [witnessOf(first)],
    }

  const list = knownMemberListOf(state, cluster, now)
  if (list === null) return null
  const voters = list.members.filter(({ learner }) => !learner)
  const hasSameList = ({ facts }: HostRow): boolean => {
    const own = facts?.value.facts
    const ids = (own?.etcd?.members ?? own?.etcdRecord?.members ?? [])
      .filter(({ learner }) => !learner)
      .map(({ id }) => id)
    return (
      own?.claim?.incarnation === list.incarnation &&
      ids.length === voters.length &&
      voters.every(({ id }) => ids.includes(id))
    )
  }
  return {
    incarnation: list.incarnation,
    voters: voters.map(({ host, peer }) => ({ host, ip: addressOfPeer(peer) })),
    witnesses: [...new Set(voters.flatMap(({ host }) => connected(host)))].filter(hasSameList).map(witnessOf),
  }
}
