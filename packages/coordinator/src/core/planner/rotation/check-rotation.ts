import {
  compareNames,
  createMessage,
  type Finding,
  formatMessage,
  type MessageCode,
  type PlannerInput,
  type RotatableCredential,
} from '@drover/protocol'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { needsRestart } from '../actions/start-action.ts'
import { ROTATION_KINDS } from './index.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { findOldAgents } from '../agent-support.ts'
import { finding } from '../finding.ts'
import { checkK3sFeature } from '../upgrade/check-old-release.ts'
import { idsOf } from '../cluster-state/names.ts'

type Code = Extract<MessageCode, `finding.rotate-${string}`>

/** True for a server that is unreachable or not voting. It would miss a change that needs every server. */
const isUnavailable = (input: PlannerInput, server: Member): boolean =>
  !isReachable(input, server) || server.membership === 'stopped' || server.membership === 'silent'

/** A join, removal, config change or upgrade must finish before a rotation starts. */
const hasPendingChange = (input: PlannerInput, member: Member): boolean =>
  isLeaving(input, member.id) ||
  (member.role === 'server' && (member.membership === 'none' || member.membership === 'joining')) ||
  (isReachable(input, member) &&
    (missingPrerequisites(input, member) !== null || needsRestart(input, member)))

/** Returns the members whose changes keep a rotation from starting, other than servers that are unavailable. */
export const membersWithPendingChange = (input: PlannerInput): readonly Member[] =>
  membersOf(input).filter(
    (member) =>
      !(member.role === 'server' && isUnavailable(input, member)) && hasPendingChange(input, member),
  )

/**
 * Reports what prevents a credential rotation from starting. `input` is the state before the rotation; hosts
 * that go offline after it starts are waited for instead. `hostless` lists the server Nodes that match no
 * Drover host.
 */
export const checkRotation = (
  input: PlannerInput,
  kind: RotatableCredential,
  hostless: readonly string[] = [],
): readonly Finding[] => {
  const { name, roles, waitsForAllServerNodes, precondition } = ROTATION_KINDS[kind]
  const code = precondition?.(input) ?? null
  if (code !== null) return [finding('fatal', createMessage(code, { cluster: input.spec.cluster }), [])]
  const servers = membersOf(input, 'server')
  const findingsFor = (code: Code, members: readonly Member[]): readonly Finding[] => {
    if (members.length === 0) return []
    const hosts = members.map((member) => member.name).toSorted(compareNames)
    const args = {
      what: formatMessage(createMessage(name)),
      cluster: input.spec.cluster,
      hosts: hosts.join(', '),
      without: hosts.join(' '),
    }
    return [finding('fatal', createMessage(code, args), idsOf(members))]
  }
  const away = servers.filter((server) => isUnavailable(input, server))
  const blocking = {
    what: formatMessage(createMessage(name)),
    cluster: input.spec.cluster,
    nodes: hostless.join(' '),
  }
  return [
    ...(waitsForAllServerNodes === true && hostless.length > 0
      ? [finding('fatal', createMessage('finding.rotate-hostless', blocking), [])]
      : []),
    ...checkK3sFeature(input.spec.k3s.version, [`rotate ${kind}`, `drover rotate ${kind}`]),
    ...findingsFor('finding.rotate-away', away),
    ...findingsFor('finding.rotate-changing', membersWithPendingChange(input)),
    ...findOldAgents(
      'fatal',
      membersOf(input).filter(({ role }) => roles.includes(role)),
    ),
  ]
}
