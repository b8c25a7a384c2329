import {
  byName,
  Capability,
  type Finding,
  type PlanInput,
  render,
  type Rotation,
  type SaidCode,
  say,
} from '@drover/protocol'
import { lacks } from '../actions/prepared.ts'
import { needsRestart } from '../actions/start-action.ts'
import { ROTATION_KINDS } from '../rotations/index.ts'
import { isReachable } from '../servers/facts.ts'
import { isLeaving, type Member, membersOf } from '../servers/members.ts'
import { agentTooOld } from './agent-too-old.ts'
import { finding } from './finding.ts'

type Code = Extract<SaidCode, `finding.rotate-${string}`>

/** True for a server that is unreachable or not voting. It would miss a change that needs every server. */
const isAway = (input: PlanInput, server: Member): boolean =>
  !isReachable(input, server) || server.membership === 'stopped' || server.membership === 'silent'

/** A join, removal, config change or upgrade must finish before a rotation starts. */
const isUnderWay = (input: PlanInput, member: Member): boolean =>
  isLeaving(input, member.id) ||
  (member.role === 'server' && (member.membership === 'none' || member.membership === 'joining')) ||
  (isReachable(input, member) && (lacks(input, member) !== null || needsRestart(input, member)))

/**
 * Reports what prevents a rotation from starting. `input` is the state before the rotation is resolved, and
 * hosts that go offline later are waited for. `hostless` lists the server Nodes that belong to no host.
 */
export const findRotation = (
  input: PlanInput,
  what: Rotation,
  hostless: readonly string[] = [],
): readonly Finding[] => {
  const { name, roles, asksNodes, against } = ROTATION_KINDS[what]
  const code = against?.(input) ?? null
  if (code !== null) return [finding('fatal', say(code, { cluster: input.spec.cluster }), [])]
  const servers = membersOf(input, 'server')
  const found = (code: Code, members: readonly Member[]): readonly Finding[] => {
    if (members.length === 0) return []
    const hosts = members.map((member) => member.name).toSorted(byName)
    const about = { what: render(say(name)), cluster: input.spec.cluster, hosts: hosts.join(', ') }
    return [
      finding(
        'fatal',
        say(code, about),
        members.map(({ id }) => id),
      ),
    ]
  }
  const away = servers.filter((server) => isAway(input, server))
  const blocking = { what: render(say(name)), cluster: input.spec.cluster, nodes: hostless.join(' ') }
  return [
    ...(asksNodes === true && hostless.length > 0
      ? [finding('fatal', say('finding.rotate-hostless', blocking), [])]
      : []),
    ...found('finding.rotate-away', away),
    ...found(
      'finding.rotate-changing',
      membersOf(input).filter((member) => !away.includes(member) && isUnderWay(input, member)),
    ),
    ...membersOf(input)
      .filter(({ role, capability }) => roles.includes(role) && capability < Capability.rotation)
      .map((member) => agentTooOld(member, say('agent-too-old.rotation', { what: blocking.what }))),
  ]
}
