// Plans the whole recovery from the loss of hosts: the members, a snapshot if the quorum is gone, and the volumes.
import {
  createMessage,
  desiredServerCount,
  DroverError,
  type Finding,
  formatNameList,
  quorumOf,
} from '@drover/protocol'
import { planClaims } from '../../backups/recovery/plan-claims.ts'
import { chooseSnapshot } from '../../backups/snapshots/choose-snapshot.ts'
import { currentDatastoreOf } from '../../backups/snapshots/restore-candidates.ts'
import { finding } from '../../core/planner/finding.ts'
import {
  pairSuccessors,
  serversAfterRestore,
  type Succession,
} from '../../core/planner/restore/choose-successors.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { etcdMemberListOf } from '../../fleet/state/etcd-member-list.ts'
import { hostNameOf, requireHost } from '../../fleet/state/host-name.ts'
import { clusterOfHost, hostByName, isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { findReinstalled } from '../../fleet/state/reinstalled-hosts.ts'
import { replacedInOf } from '../../fleet/state/replaced-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readNewestRequest } from '../../store/requests.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { refreshInventories } from '../plans/refresh-hosts.ts'
import type { PlanRequest } from '../plans/resolve-spec.ts'
import {
  planReplacements,
  prepareReplacements,
  type Replacement,
  requireClusterOf,
  throwIfHostAlive,
  withReplacementsInSpec,
} from '../replace-host.ts'
import { assertMayRecover } from '../requests/plan-request.ts'
import { planSnapshotRestore } from '../snapshots/snapshot-requests.ts'
import { type Reinstalled, retiredNameOf, withNamesTakenOver } from './take-over-names.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'

export type RecoveryOptions = Pick<PlanRequest, 'by' | 'from' | 'among'> & {
  readonly hosts: readonly string[]
  readonly with: readonly string[]
  readonly shrinks: boolean
  /** What happens without a quorum. `never`: the plan is that of a replacement, and says why it can't work. */
  readonly restores: 'allowed' | 'forbidden' | 'never'
}

type Recovery = RecoveryOptions & {
  readonly successions: readonly Succession<HostRow>[]
  readonly spare: readonly HostRow[]
  readonly reinstalled: Reinstalled
}

/** Leaves out the hosts that an earlier plan has replaced, whose volumes may still be missing. */
const requireLostMembers = async (
  context: OperationDeps,
  cluster: ClusterRow,
  names: readonly string[],
): Promise<readonly HostRow[]> => {
  const { db, state } = context
  const earlier =
    (await readNewestRequest(db, { cluster: cluster.name, kind: 'recover' }))?.params.hosts ?? []
  return [...new Set(names)].flatMap((name) => {
    const known = hostByName(state, name)
    if (earlier.includes(name) && (known === null || isHostOnline(state, known))) return []
    const host = requireHost(state, name)
    if (
      !(host.id in cluster.resolved.roles) &&
      (earlier.includes(name) || replacedInOf(state, host) === cluster)
    )
      return []
    if (requireClusterOf(context, host) !== cluster)
      throw new DroverError('resource.unknown', `${name} isn't a host in cluster ${cluster.name}`)
    throwIfHostAlive(context, host)
    return [host]
  })
}

const requireSuccessor = ({ state }: OperationDeps, { among }: RecoveryOptions, name: string): HostRow => {
  const host = requireHost(state, name)
  if (among !== 'members' || clusterOfHost(state, host.id) !== null) return host
  throw new DroverError('auth.forbidden', `adding ${name} to a cluster needs a token for all clusters`)
}

const withSuccessors = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RecoveryOptions,
): Promise<Recovery> => {
  const { state } = context
  const lost = (await requireLostMembers(context, cluster, options.hosts)).map((host) => ({
    host,
    role: cluster.resolved.roles[host.id] ?? 'agent',
    reinstalled: options.among === 'members' ? undefined : findReinstalled(state, host),
  }))
  const named =
    lost.length === 0
      ? []
      : [...new Set(options.with)].map((name) => requireSuccessor(context, options, name))
  const paired = pairSuccessors(lost, named)
  // A member of any cluster keeps its name. In a rehearsal, a real Node's name would start that Node's pods.
  const successions = paired.successions.map((one) => ({
    ...one,
    takesName:
      one.takesName &&
      !isRehearsal(state) &&
      one.successor !== undefined &&
      clusterOfHost(state, one.successor.id) === null,
  }))
  const reinstalled = successions.flatMap(({ host, successor, takesName }) =>
    takesName && successor !== undefined ? [{ id: successor.id, was: host.id }] : [],
  )
  return { ...options, successions, spare: paired.spare, reinstalled }
}

const replacementsOf = ({ successions }: Recovery): readonly Replacement[] =>
  successions.map(({ host, successor, takesName }) => ({
    host,
    other: takesName ? host.name : successor?.name,
  }))

const describeNewNames = ({ state }: OperationDeps, { successions }: Recovery): readonly Finding[] =>
  successions
    .filter(({ takesName }) => takesName)
    .map(({ host, successor }) => ({
      host: host.name,
      successor: successor?.name ?? '',
      renamed: retiredNameOf(state, host),
    }))
    .map((args) => finding('note', createMessage('finding.takes-name', args)))

/** Returns the context and the cluster as they are once the reinstalled hosts have their names. */
const afterRenaming = (context: OperationDeps, cluster: ClusterRow, recovery: Recovery) => {
  const renamed = withNamesTakenOver(context, cluster.name, recovery)
  return [renamed, renamed.state.clusters.get(cluster.name) ?? cluster] as const
}

const planWithQuorum = async (
  context: OperationDeps,
  cluster: ClusterRow,
  { notes = [], ...recovery }: Recovery & Pick<PlanRequest, 'notes'>,
): Promise<StoredPlan> => {
  const { by, from, among, shrinks, successions, reinstalled, hosts } = recovery
  const options = { by, shrinks, ...(from && { from }), ...(among && { among }) }
  const replacements = successions.map(({ host, successor }) => ({ host, other: successor?.name }))
  const move = await prepareReplacements(context, cluster, { ...options, replacements })
  const [renamed, current] = afterRenaming(context, cluster, recovery)
  return planReplacements(renamed, current, {
    ...options,
    ...move,
    replacements: replacementsOf(recovery),
    notes: [...describeNewNames(context, recovery), ...notes],
    recover: (target) => planClaims(renamed, current, { hosts: [...hosts], reinstalled, target }),
  })
}

const survivingServersOf = ({ state }: OperationDeps, { resolved }: ClusterRow, { successions }: Recovery) =>
  memberHostsOf(state, resolved.roles).filter(
    ({ id }) =>
      resolved.roles[id] === 'server' &&
      resolved.lost?.[id] === undefined &&
      successions.every(({ host }) => host.id !== id),
  )

/** Returns for each etcd voter whether it may be running. A server that a restore has gone on without is none. */
const votersOf = ({ state }: OperationDeps, { resolved }: ClusterRow): readonly boolean[] => {
  const listed = etcdMemberListOf(state, resolved)
  const isOnline = (host: HostRow | undefined): boolean => host === undefined || isHostOnline(state, host)
  if (listed !== null)
    return [...listed.values()]
      .filter((member) => member.listed === 'voter')
      .map(({ owner }) => isOnline(owner && state.hosts.get(owner)))
  return memberHostsOf(state, resolved.roles)
    .filter(({ id }) => resolved.roles[id] === 'server' && resolved.lost?.[id] === undefined)
    .filter(({ facts }) => (facts?.value.facts.k3s?.incarnation ?? Infinity) >= resolved.incarnation)
    .map(isOnline)
}

const hasLostQuorum = (context: OperationDeps, cluster: ClusterRow, { successions }: Recovery): boolean => {
  if (successions.every(({ role }) => role !== 'server')) return false
  const voters = votersOf(context, cluster)
  return voters.filter(Boolean).length < quorumOf(voters.length)
}

const assertMayRestore = (context: OperationDeps, cluster: ClusterRow, recovery: Recovery): void => {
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

const planWithoutQuorum = async (
  context: OperationDeps,
  cluster: ClusterRow,
  recovery: Recovery,
): Promise<StoredPlan> => {
  const { by, from, successions, reinstalled, hosts } = recovery
  await refreshInventories(
    context,
    newcomersOf(recovery).map(({ id }) => id),
  )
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

export const planRecovery = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RecoveryOptions,
): Promise<StoredPlan> => {
  const recovery = await withSuccessors(context, cluster, options)
  assertMayRecover(context, cluster)
  if (options.restores === 'never' || !hasLostQuorum(context, cluster, recovery)) {
    if (recovery.spare.length === 0) return planWithQuorum(context, cluster, recovery)
    throw new DroverError(
      'request.invalid',
      `no lost host is left for ${formatNameList(recovery.spare.map(({ name }) => name))} to replace: add further hosts to the spec afterwards`,
    )
  }
  assertMayRestore(context, cluster, recovery)
  const unreplaced = recovery.successions.filter(
    ({ role, successor }) => role === 'server' && successor === undefined,
  )
  if (options.shrinks || unreplaced.length === 0) return planWithoutQuorum(context, cluster, recovery)
  const hosts = formatNameList(unreplaced.map(({ host }) => host.name))
  const notes = [finding('fatal', createMessage('finding.needs-successor', { hosts }))]
  return planWithQuorum(context, cluster, { ...recovery, notes })
}
