import {
  type Action,
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type PlannerInput,
} from '@drover/protocol'
import { hasFreshReport } from '../cluster-state/freshness.ts'
import { incarnationOf } from '../cluster-state/host-state.ts'
import { violation } from '../finding.ts'

/**
 * Checks that a server's etcd data is moved aside only if it predates the restore, only after the first
 * server has restored the snapshot, and never on the first server.
 */
const checkSetAside = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { hosts } = input.view
  const { seed, incarnation, roles } = input.resolved
  const isAllowed = (id: HostId): boolean =>
    id !== seed &&
    roles[id] === 'server' &&
    incarnationOf(hosts[id]) < incarnation &&
    incarnationOf(hosts[seed]) === incarnation
  return actions
    .filter(({ kind, host }) => kind === 'k3s.set-aside' && !isAllowed(host))
    .map(({ host }) => violation(input, host, createMessage('finding.wrong-aside', { incarnation })))
}

/**
 * Checks that, once the snapshot is restored, no server with pre-restore etcd data gets a config that marks
 * it as part of the restored cluster.
 */
const checkNewClaims = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { hosts } = input.view
  const { seed, incarnation, roles } = input.resolved
  const isOld = (id: HostId): boolean =>
    id !== seed &&
    roles[id] === 'server' &&
    incarnationOf(hosts[id]) > 0 &&
    incarnationOf(hosts[id]) < incarnation
  return incarnationOf(hosts[seed]) < incarnation
    ? []
    : actions
        .filter(({ kind, host }) => kind === 'k3s.config' && isOld(host))
        .map(({ host }) => violation(input, host, createMessage('finding.wrong-claim', { incarnation })))
}

const isServer = ({ resolved: { seed, roles } }: PlannerInput, id: HostId): boolean =>
  id !== seed && roles[id] === 'server'

/** True for an online server that is still running the cluster as it was before the restore. */
const runsOldIncarnation = (input: PlannerInput, id: HostId, host: HostView): boolean => {
  const { k3s, claim } = host.own
  const runs = host.online.value && k3s?.state === 'active' && hasFreshReport(host, input.now)
  return (
    isServer(input, id) &&
    runs &&
    claim?.cluster === input.spec.cluster &&
    claim.incarnation < input.resolved.incarnation
  )
}

/** Checks that the restored cluster isn't started while online servers still run the pre-restore cluster. */
const checkNoSplitBrain = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { hosts } = input.view
  const { seed, incarnation } = input.resolved
  const older = Object.entries(hosts).find(([id, host]) => runsOldIncarnation(input, id as HostId, host))
  if (older === undefined || hosts[seed]?.own.k3s?.state === 'active') return []
  return actions
    .filter(({ kind, host }) => kind === 'k3s.start' && host === seed)
    .map(({ host }) =>
      violation(input, host, createMessage('finding.two-clusters', { other: older[1].name, incarnation })),
    )
}

/**
 * Checks that a cluster move restores from a server's etcd log only after the planned majority of servers has
 * stopped etcd.
 */
const checkMajorityStopped = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { move, incarnation } = input.resolved
  const isStopped =
    move?.servers.every((id) => input.view.hosts[id]?.own.etcdStopped === incarnation) === true
  return actions
    .filter(({ kind, params }) => kind === 'k3s.restore' && params.fromLog === true && !isStopped)
    .map(({ host }) => violation(input, host, createMessage('finding.unasked-restore')))
}

/** Checks the invariants that keep a restored etcd cluster from mixing with its pre-restore members. */
export const checkRestoreInvariants = (
  input: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] => [
  ...checkSetAside(input, actions),
  ...checkNewClaims(input, actions),
  ...checkNoSplitBrain(input, actions),
  ...checkMajorityStopped(input, actions),
]
