import {
  type Action,
  createMessage,
  datastoreOf,
  type Finding,
  type HostId,
  type PlannerInput,
  quorumOf,
} from '@drover/protocol'
import { finding, violation } from '../finding.ts'
import { deletionRequestOf, isRestoring } from '../requests.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { membershipOf } from '../cluster-state/membership.ts'
import { checkRestoreInvariants } from './restore.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { hasLostData } from '../cluster-state/host-state.ts'

/** Returns the servers that are etcd members or are joining. */
const membersIn = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ membership }) => membership !== 'none')

const isVoting = (input: PlannerInput, id: HostId): boolean => membershipOf(input, id) === 'voter'

/** Returns the host that an action adds to etcd, by its first start or by promotion. Null for other actions. */
const joinerOf = (input: PlannerInput, { kind, host, params }: Action): HostId | null => {
  if (kind === 'etcd.promote') return params.member
  const server = input.view.hosts[host]
  if (kind !== 'k3s.start' || params.role !== 'server' || server === undefined) return null
  return hasLostData(input, server) || (!params.initialises && server.own.k3s?.wasActive !== true)
    ? host
    : null
}

/** No member is added while another isn't voting or the API is down, and only a voter may promote one. */
const checkJoins = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const joiner = joinerOf(input, action)
    if (joiner === null) return []
    const host = hostNameOf(input, joiner)
    const nonVoters = membersIn(input).filter(
      (server) => server.id !== joiner && server.membership !== 'voter',
    )
    const isPromoterNotVoting = action.kind === 'etcd.promote' && !isVoting(input, action.host)
    return [
      ...nonVoters.map((other) =>
        finding('fatal', createMessage('finding.early-join', { host, other: other.name }), [joiner]),
      ),
      ...(input.view.facts.api?.value === 'up'
        ? []
        : [finding('fatal', createMessage('finding.join-api-down', { host }), [joiner])]),
      ...(isPromoterNotVoting
        ? [violation(input, action.host, createMessage('finding.promoter', { member: host }))]
        : []),
    ]
  })

const stopsServer = ({ kind, params }: Action): boolean =>
  kind === 'k3s.restore' ||
  kind === 'etcd.stop' ||
  kind === 'etcd.discard' ||
  kind === 'host.reboot' ||
  ((kind === 'k3s.start' || kind === 'k3s.uninstall') && params.role === 'server')

/**
 * How many other etcd members must be voting while one restarts. Normally that is a quorum. A two-member
 * cluster loses quorum briefly in any restart, so only the other member is required.
 */
const votersNeeded = (voters: number): number => Math.min(quorumOf(voters), voters - 1)

/** A leaving member that etcd has already removed has no vote to lose, whatever its host last reported. */
const isAlreadyRemoved = (input: PlannerInput, { kind, host }: Action): boolean =>
  kind === 'k3s.uninstall' &&
  input.resolved.leaving?.includes(host) === true &&
  input.view.hosts[host]?.external.listed === 'none'

/** A full etcd accepts no writes anyway, and each of its members must restart to get a larger quota. */
const restartsFullMember = ({ view }: PlannerInput, { kind, host, params }: Action): boolean =>
  kind === 'k3s.start' && params.noWait === true && (view.hosts[host]?.own.etcdFull ?? null) !== null

/** No action may stop a member whose vote is needed for quorum, except in an approved deletion or restore. */
const checkQuorumKept = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  if (deletionRequestOf(input) !== undefined || isRestoring(input)) return []
  const members = membersIn(input)
  const voters = members.filter(({ membership }) => membership !== 'joining' && membership !== 'lost').length
  const voting = members.filter(({ membership }) => membership === 'voter').length
  return actions
    .filter(
      (action) =>
        stopsServer(action) &&
        !restartsFullMember(input, action) &&
        isVoting(input, action.host) &&
        !isAlreadyRemoved(input, action) &&
        voting - 1 < (action.kind === 'k3s.uninstall' ? quorumOf(voters) : votersNeeded(voters)),
    )
    .map(({ host }) =>
      violation(
        input,
        host,
        createMessage('finding.quorum', { left: voting - 1, voters, quorum: quorumOf(voters) }),
      ),
    )
}

/** Checks the invariants for etcd membership changes. Returns nothing on SQLite. */
export const checkEtcdInvariants = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  datastoreOf(input.spec) === 'etcd'
    ? [
        ...checkJoins(input, actions),
        ...checkQuorumKept(input, actions),
        ...checkRestoreInvariants(input, actions),
      ]
    : []
