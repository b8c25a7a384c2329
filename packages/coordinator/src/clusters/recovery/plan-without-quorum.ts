// Plans the recovery of a cluster whose remaining servers have no quorum, from its newest snapshot.
import { createMessage, desiredServerCount, DroverError, formatNameList } from '@drover/protocol'
import { chooseSnapshot } from '../../backups/snapshots/choose-snapshot.ts'
import { currentDatastoreOf } from '../../backups/snapshots/restore-candidates.ts'
import { finding } from '../../core/planner/finding.ts'
import { serversAfterRestore } from '../../core/planner/restore/choose-successors.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { canRegainQuorum } from '../../core/quorum/judge-quorum.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isHostOnline, memberHostsOf, serverHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { refreshInventories } from '../plans/refresh-hosts.ts'
import { withReplacementsInSpec } from '../replace-host.ts'
import { planSnapshotRestore } from '../snapshots/snapshot-requests.ts'
import { afterRenaming, describeNewNames, type Recovery, replacementsOf } from './successors.ts'
import { idsOf } from '../../core/planner/cluster-state/names.ts'

const survivingServersOf = ({ state }: OperationDeps, { resolved }: ClusterRow, { successions }: Recovery) =>
  serverHostsOf(state, resolved.roles).filter(
    ({ id }) => resolved.lost?.[id] === undefined && successions.every(({ host }) => host.id !== id),
  )

/** Connected servers count even while their k3s is down, because a plan can start it. */
export const hasLostQuorum = (
  { state, now }: OperationDeps,
  cluster: ClusterRow,
  { successions }: Recovery,
): boolean =>
  successions.some(({ role }) => role === 'server') &&
  !canRegainQuorum(quorumOfCluster(state, cluster, now()))

export const assertMayRestore = (context: OperationDeps, cluster: ClusterRow, recovery: Recovery): void => {
  const away = survivingServersOf(context, cluster, recovery)
    .filter((host) => !isHostOnline(context.state, host))
    .map(({ name }) => name)
  if (away.length > 0)
    throw new DroverError(
      'resource.conflict',
      `${cluster.name} has no quorum without ${formatNameList(away)}. Bring that back, or if it is permanently lost too, run drover replace host ${[...recovery.hosts, ...away].join(' ')}`,
    )
  if (recovery.restores === 'forbidden')
    throw new DroverError(
      'auth.forbidden',
      `${cluster.name} has no quorum, and only the role admin can restore a snapshot`,
    )
}

/** Returns the new hosts in the order in which they were named. */
const newcomersOf = ({ successions, spare, with: named }: Recovery): readonly HostRow[] => {
  const positionOf = ({ name }: HostRow): number =>
    named.includes(name) ? named.indexOf(name) : named.length
  return [...successions.flatMap(({ successor }) => successor ?? []), ...spare].toSorted(
    (a, b) => positionOf(a) - positionOf(b),
  )
}

/** A surviving server that has the snapshot is best, then a new host, and then an agent. */
const chooseMembers = async (context: OperationDeps, cluster: ClusterRow, recovery: Recovery) => {
  const { state } = context
  const nameOf = ({ id }: HostRow): string => hostNameOf(state, id)
  const newcomers = newcomersOf(recovery)
  const wasAgent = (host: HostRow): boolean =>
    recovery.successions.some(
      ({ successor, role, takesName }) => successor === host && takesName && role === 'agent',
    )
  const survivors = survivingServersOf(context, cluster, recovery)
  const { seed } = survivors.length === 0 ? {} : await chooseSnapshot(context, cluster, { name: null })
  const servers = serversAfterRestore({
    survivors: survivors.toSorted((a, b) => Number(b.id === seed) - Number(a.id === seed)).map(nameOf),
    newcomers: newcomers.filter((host) => !wasAgent(host)).map(nameOf),
    etcdServers: currentDatastoreOf(context, cluster) === 'etcd' ? desiredServerCount(cluster.spec) : null,
  })
  const agent = [...newcomers, ...memberHostsOf(state, cluster.resolved.roles)].find((host) =>
    isHostOnline(state, host),
  )
  const [onto = agent && nameOf(agent), ...others] = servers
  if (onto === undefined)
    throw new DroverError(
      'resource.conflict',
      `no host of ${cluster.name} is left: add --with and a free host, or a new machine's ssh login`,
    )
  const agents = newcomers
    .filter((host) => !wasAgent(host))
    .map(nameOf)
    .filter((name) => !servers.includes(name))
  return { onto, others: { servers: others, agents } }
}

export const planWithoutQuorum = async (
  context: OperationDeps,
  cluster: ClusterRow,
  recovery: Recovery,
): Promise<StoredPlan> => {
  const { by, from, successions, reinstalled, hosts } = recovery
  await refreshInventories(context, idsOf(newcomersOf(recovery)))
  const [renamed, current] = afterRenaming(context, cluster, recovery)
  const { onto, others } = await chooseMembers(renamed, current, recovery)
  // With fewer hosts than before, a lost host's taints could keep all pods off its successor.
  const isEachReplaced = successions.every(({ successor }) => successor !== undefined)
  const spec = isEachReplaced ? withReplacementsInSpec(current.spec, replacementsOf(recovery)) : current.spec
  const without = successions.map(({ host }) => hostNameOf(renamed.state, host.id))
  const args = { cluster: cluster.name, hosts: formatNameList(without), host: onto }
  const notes = [
    finding('asks', createMessage('finding.recovery-restores', args)),
    ...describeNewNames(context, recovery),
  ]
  return planSnapshotRestore(
    renamed,
    { ...current, spec },
    {
      by,
      ...(from && { from }),
      snapshot: null,
      onto,
      without,
      recovery: { hosts: [...hosts], reinstalled, others, notes },
    },
  )
}
