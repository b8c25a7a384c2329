// Finds the lost hosts of a recovery, and the hosts that take their places.
import { createMessage, DroverError, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { pairSuccessors, type Succession } from '../../core/planner/restore/choose-successors.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { hostNameOf, requireHost } from '../../fleet/state/host-name.ts'
import { clusterOfHost, hostByName, isHostOnline } from '../../fleet/state/queries.ts'
import { findReinstalled, hasJoinedAs } from '../../fleet/state/reinstalled-hosts.ts'
import { replacedInOf } from '../../fleet/state/replaced-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readNewestRequest } from '../../store/requests.ts'
import type { PlanRequest } from '../plans/resolve-spec.ts'
import { type Replacement, requireClusterOf, throwIfHostAlive } from '../replace-host.ts'
import { type Reinstalled, retiredNameOf, withNamesTakenOver } from './take-over-names.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'

export type RecoveryOptions = Pick<PlanRequest, 'by' | 'from' | 'among'> & {
  readonly hosts: readonly string[]
  readonly with: readonly string[]
  readonly shrinks: boolean
  /** What happens without a quorum. `never`: the plan is that of a replacement, and says why it can't work. */
  readonly restores: 'allowed' | 'forbidden' | 'never'
}

export type Recovery = RecoveryOptions & {
  /** Without the successors that have joined already, which only take over their names and records. */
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
    return [host]
  })
}

const requireSuccessor = ({ state }: OperationDeps, { among }: RecoveryOptions, name: string): HostRow => {
  const host = requireHost(state, name)
  if (among !== 'members' || clusterOfHost(state, host.id) !== null) return host
  throw new DroverError('auth.forbidden', `adding ${name} to a cluster needs a token for all clusters`)
}

export const withSuccessors = async (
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
  const pending = successions.filter(
    ({ host, successor, takesName }) => !(takesName && successor && hasJoinedAs(state, successor, host)),
  )
  for (const { host } of pending) throwIfHostAlive(context, host)
  return { ...options, successions: pending, spare: paired.spare, reinstalled }
}

export const replacementsOf = ({ successions }: Recovery): readonly Replacement[] =>
  successions.map(({ host, successor, takesName }) => ({
    host,
    other: takesName ? host.name : successor?.name,
  }))

export const describeNewNames = ({ state }: OperationDeps, { reinstalled }: Recovery): readonly Finding[] =>
  reinstalled
    .map(({ id, was }) => ({ host: hostNameOf(state, was), successor: hostNameOf(state, id) }))
    .map((names) => ({ ...names, renamed: retiredNameOf(state, names.host) }))
    .map((args) => finding('note', createMessage('finding.takes-name', args)))

/** Returns the context and the cluster as they are once the reinstalled hosts have their names. */
export const afterRenaming = (context: OperationDeps, cluster: ClusterRow, recovery: Recovery) => {
  const renamed = withNamesTakenOver(context, cluster.name, recovery)
  return [renamed, renamed.state.clusters.get(cluster.name) ?? cluster] as const
}
