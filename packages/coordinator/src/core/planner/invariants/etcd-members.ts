import {
  type Action,
  datastoreOf,
  type Finding,
  type HostId,
  type PlanInput,
  quorumOf,
  say,
} from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { deletionOf, restoreOf } from '../requests.ts'
import { type Member, membersOf } from '../servers/members.ts'
import { membershipOf } from '../servers/membership.ts'
import { findOlder } from './older-members.ts'
import { nameOf } from '../servers/name-of.ts'

/** Returns the servers that are etcd members or are joining. */
const membersIn = (input: PlanInput): readonly Member[] =>
  membersOf(input, 'server').filter(({ membership }) => membership !== 'none')

const isVoting = (input: PlanInput, id: HostId): boolean => membershipOf(input, id) === 'voter'

/**
 * Returns the host that an action adds to etcd, by its first start or by promotion. Null for other actions.
 */
const joinerOf = (input: PlanInput, { kind, host, params }: Action): HostId | null => {
  if (kind === 'etcd.promote') return params.member
  const isJoin = kind === 'k3s.start' && params.role === 'server' && !params.initialises
  return isJoin && input.view.hosts[host]?.own.k3s?.wasActive !== true ? host : null
}

/** No member is added while another isn't voting or the API is down, and only a voter may promote one. */
const findEarlyJoins = (input: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const joiner = joinerOf(input, action)
    if (joiner === null) return []
    const host = nameOf(input, joiner)
    const silent = membersIn(input).filter((server) => server.id !== joiner && server.membership !== 'voter')
    const isPowerless = action.kind === 'etcd.promote' && !isVoting(input, action.host)
    return [
      ...silent.map((other) =>
        finding('fatal', say('finding.early-join', { host, other: other.name }), [joiner]),
      ),
      ...(input.view.facts.api?.value === 'up'
        ? []
        : [finding('fatal', say('finding.join-api-down', { host }), [joiner])]),
      ...(isPowerless
        ? [
            finding('fatal', say('finding.promoter', { host: nameOf(input, action.host), member: host }), [
              action.host,
            ]),
          ]
        : []),
    ]
  })

const stops = ({ kind, params }: Action): boolean =>
  kind === 'k3s.restore' || ((kind === 'k3s.start' || kind === 'k3s.uninstall') && params.role === 'server')

/**
 * How many other members must be voting during a restart. Two members can't keep quorum without one, so then
 * the API is briefly down and only the other member must be voting.
 */
const needed = (voters: number): number => Math.min(quorumOf(voters), voters - 1)

/** A leaving member that etcd has already removed has no vote to lose, whatever its host last reported. */
const isOut = (input: PlanInput, { kind, host }: Action): boolean =>
  kind === 'k3s.uninstall' &&
  input.settled.leaving?.includes(host) === true &&
  input.view.hosts[host]?.heard.listed === 'none'

/** No action may stop a member whose vote is needed for quorum, except in an approved deletion or restore. */
const findLostQuorum = (input: PlanInput, actions: readonly Action[]): readonly Finding[] => {
  if (deletionOf(input) !== undefined || restoreOf(input) !== undefined) return []
  const members = membersIn(input)
  const voters = members.filter(({ membership }) => membership !== 'joining' && membership !== 'lost').length
  const voting = members.filter(({ membership }) => membership === 'voter').length
  return actions
    .filter(
      (action) =>
        stops(action) &&
        isVoting(input, action.host) &&
        !isOut(input, action) &&
        voting - 1 < (action.kind === 'k3s.uninstall' ? quorumOf(voters) : needed(voters)),
    )
    .map(({ host }) =>
      finding(
        'fatal',
        say('finding.quorum', {
          host: nameOf(input, host),
          left: voting - 1,
          voters,
          quorum: quorumOf(voters),
        }),
        [host],
      ),
    )
}

/** Checks the invariants for etcd membership changes. Returns nothing on SQLite. */
export const findEtcdMembers = (input: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  datastoreOf(input.spec) === 'etcd'
    ? [...findEarlyJoins(input, actions), ...findLostQuorum(input, actions), ...findOlder(input, actions)]
    : []
