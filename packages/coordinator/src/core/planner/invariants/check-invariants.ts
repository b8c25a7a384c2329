import {
  type Action,
  createMessage,
  type Finding,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
} from '@drover/protocol'
import { finding, violation } from '../finding.ts'
import { checkEtcdInvariants } from './etcd-members.ts'
import { checkFirewallInvariants } from './firewall-steps.ts'
import { checkRemovalInvariants } from './removals.ts'
import { checkEtcdMigrationInvariants } from './etcd-migration.ts'
import { deletionRequestOf, hostsSkippedByDeletion, isRestoring } from '../requests.ts'
import { hasFreshReport } from '../cluster-state/freshness.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { isOfflinePastGrace, membershipOf } from '../cluster-state/membership.ts'

/**
 * True if a step in flight can no longer affect quorum: the server that it adds already votes, or isn't a
 * member and has been offline for a while. This deliberately repeats the planner's own logic, so that a
 * mistake there is caught here.
 */
const isHarmless = (input: PlannerInput, { kind, change, class: stepClass }: InFlightOrder): boolean => {
  const host = change === null ? undefined : input.view.hosts[change]
  if (stepClass !== 'membership' || change === null || host === undefined) return false
  const membership = membershipOf(input, change)
  if (membership === 'none') return host.external.listed === 'none' && isOfflinePastGrace(input, host)
  return membership === 'voter' && !takesVoteAway(kind, host.own.k3s?.wasActive === true)
}

const takesVoteAway = (kind: InFlightOrder['kind'], hasRun: boolean): boolean =>
  kind === 'etcd.remove' || kind === 'node.delete' || (kind === 'k3s.start' && hasRun)

/** Checks that at most one server changes at a time, counting steps in flight. A cluster deletion is exempt. */
const checkOneServerChange = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const serversOf = (steps: readonly Pick<Action, 'change'>[]): readonly HostId[] =>
    steps.flatMap(({ change }) =>
      change !== null && input.resolved.roles[change] === 'server' ? [change] : [],
    )
  const begun = serversOf(actions)
  // Check only when a new action changes a server. Steps already sent aren't compared with each other, so a
  // member that briefly stops voting during the next join causes no finding.
  if (begun.length === 0 || deletionRequestOf(input) !== undefined) return []
  const inFlight = serversOf(input.open.filter((order) => !isHarmless(input, order))).slice(0, 1)
  const [a, b] = new Set([...inFlight, ...begun])
  if (a === undefined || b === undefined) return []
  const names = { a: hostNameOf(input, a), b: hostNameOf(input, b) }
  return [finding('fatal', createMessage('finding.two-changes', names), [a, b])]
}

/** No action may go to a host that is offline, cloned or has stale facts. */
const checkHostsReachable = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap(({ kind, host: id }) => {
    const host = input.view.hosts[id]
    return host?.online.value === true && host.clone !== true && hasFreshReport(host, input.now)
      ? []
      : [violation(input, id, createMessage('finding.not-reachable', { kind }))]
  })

/**
 * Returns the k3s.start actions that would create a cluster: those that initialize a server on which k3s has
 * never run.
 */
const initialisations = ({ view }: PlannerInput, actions: readonly Action[]): readonly Action[] =>
  actions.filter(
    ({ kind, host, params }) =>
      kind === 'k3s.start' &&
      params.role === 'server' &&
      params.initialises &&
      view.hosts[host]?.own.k3s?.wasActive !== true,
  )

/**
 * A cluster is initialized only once, plus once per restore. A first server without data must not initialize
 * it if k3s has already run on another member.
 */
const checkSingleInit = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { cluster } = input.spec
  const { incarnation } = input.resolved
  return initialisations(input, actions).flatMap((action) => {
    const other = Object.entries(input.view.hosts).find(([id, host]) => {
      const k3s = host.own.k3s
      return (
        id !== action.host &&
        input.resolved.roles[id as HostId] !== undefined &&
        k3s?.wasActive === true &&
        k3s.incarnation === incarnation
      )
    })
    if (other === undefined) return []
    const args = { host: hostNameOf(input, action.host), cluster, other: other[1].name, incarnation }
    return [finding('fatal', createMessage('finding.second-init', args), [action.host])]
  })
}

/**
 * No server may initialize the cluster while another one claims to be the first server. A restore is exempt,
 * because that server may be permanently lost.
 */
const checkSingleFirstServer = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const { cluster } = input.spec
  if (isRestoring(input)) return []
  return initialisations(input, actions).flatMap(({ host }) => {
    const other = Object.entries(input.view.hosts).find(
      ([id, { own }]) =>
        id !== host &&
        input.resolved.roles[id as HostId] === 'server' &&
        own.claim?.cluster === cluster &&
        own.claim.seed === id,
    )
    return other === undefined
      ? []
      : [violation(input, host, createMessage('finding.two-seeds', { cluster, other: other[1].name }))]
  })
}

/** No agent joins before the API is up. */
const checkAgentsJoinAfterApi = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const up = input.view.facts.api?.value === 'up'
  const early = up
    ? []
    : actions.filter(({ kind, params }) => kind === 'k3s.start' && params.role === 'agent')
  const seed = hostNameOf(input, input.resolved.seed)
  return early.map(({ host }) => violation(input, host, createMessage('finding.not-first-last', { seed })))
}

/**
 * In a cluster deletion, no server is uninstalled while an agent is still a member, unless the deletion skips
 * that agent.
 */
const checkAgentsRemovedFirst = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  if (deletionRequestOf(input) === undefined) return []
  const { cluster } = input.spec
  const servers = actions.filter(
    ({ kind, host }) => kind === 'k3s.uninstall' && input.resolved.roles[host] === 'server',
  )
  const skipped = hostsSkippedByDeletion(deletionRequestOf(input))
  const [agent] = Object.entries(input.view.hosts).filter(
    ([id, host]) =>
      input.resolved.roles[id as HostId] === 'agent' &&
      !skipped.has(id as HostId) &&
      host.own.claim?.cluster === cluster,
  )
  if (agent === undefined) return []
  const { name } = agent[1]
  return servers.map(({ host }) =>
    violation(input, host, createMessage('finding.agents-first', { cluster, agent: name })),
  )
}

/** No default route is added to a host that may already have one, unless the spec asks for a permanent link. */
const checkSingleDefaultRoute = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions
    .filter(
      ({ kind, host, params }) =>
        kind === 'route.keep' && params.always !== true && input.view.hosts[host]?.own.route !== 'none',
    )
    .map(({ host }) => violation(input, host, createMessage('finding.has-route')))

/** A cluster's data is replaced only on the operator's request, and only on the first server. */
const checkRestoreRequested = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const isRequested = isRestoring(input)
  return actions
    .filter(({ kind, host }) => kind === 'k3s.restore' && !(isRequested && host === input.resolved.seed))
    .map(({ host }) => violation(input, host, createMessage('finding.unasked-restore')))
}

/**
 * Checks the planned actions against the safety invariants, independently of the planner rules that produced
 * them. It only reports findings; a `fatal` one stops all of these actions from being sent.
 */
export const checkInvariants = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => [
  ...checkOneServerChange(input, actions),
  ...checkHostsReachable(input, actions),
  ...checkSingleInit(input, actions),
  ...checkSingleFirstServer(input, actions),
  ...checkAgentsJoinAfterApi(input, actions),
  ...checkAgentsRemovedFirst(input, actions),
  ...checkSingleDefaultRoute(input, actions),
  ...checkRestoreRequested(input, actions),
  ...checkFirewallInvariants(input, actions),
  ...checkEtcdInvariants(input, actions),
  ...checkEtcdMigrationInvariants(input, actions),
  ...checkRemovalInvariants(input, actions),
]
