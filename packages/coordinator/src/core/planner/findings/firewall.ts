import { type Finding, type PlanInput, type Said, say } from '@drover/protocol'
import { finding } from './finding.ts'
import { cutSessions } from '../firewall/cut-sessions.ts'
import { guardedInterfaces } from '../firewall/guarded.ts'
import { isConfirmed, wantedOf } from '../firewall/state.ts'
import { hasWitness } from '../firewall/witnesses.ts'
import { type Member, membersOf } from '../servers/members.ts'

/** The maximum number of interfaces in a ruleset. */
const MOST_INTERFACES = 16

const unguarded = ({ measured }: Member, guarded: readonly string[]): readonly string[] =>
  measured === undefined
    ? []
    : guardedInterfaces(measured.value, guarded[0] ?? '').filter(
        (name) => name !== '' && !guarded.includes(name),
      )

/**
 * Reports the SSH sessions that new rules would cut off. Rules already in force have allowed the current
 * sessions.
 */
const cutByNewRules = (input: PlanInput, member: Member): Said | null => {
  const wanted = wantedOf(input, member)
  if (wanted === null || isConfirmed(input, member)) return null
  // Servers briefly connect to each other's SSH port to measure latency, so those sessions are ignored.
  const own = new Set(Object.values(input.settled.node).map(({ ip }) => ip))
  const cut = cutSessions(member, wanted.ruleset).filter((session) => !own.has(session.split(' ')[0] ?? ''))
  return cut.length === 0 ? null : say('finding.cut-off-ssh', { host: member.name, sessions: cut.join(', ') })
}

/** Returns the reasons why the host can't have Drover's firewall. */
const against = (input: PlanInput, member: Member, guarded: readonly string[]): readonly Said[] => {
  const {
    name,
    own: { firewall },
  } = member
  const said = [
    firewall.backend === null ? say('finding.firewall-backend', { host: name }) : null,
    firewall.inCharge === null || firewall.frontEnd !== undefined
      ? null
      : say('finding.firewall-other', { host: name, other: firewall.inCharge }),
    guarded.length > MOST_INTERFACES
      ? say('finding.firewall-interfaces', { host: name, count: guarded.length, most: MOST_INTERFACES })
      : null,
    cutByNewRules(input, member),
    !isConfirmed(input, member) && !hasWitness(input, member)
      ? say('finding.no-witness', {
          host: name,
          admins: (input.spec.firewall?.admins ?? []).slice(0, 3).join(', '),
        })
      : null,
  ]
  return said.flatMap((one) => (one === null ? [] : [one]))
}

const judgeHost = (input: PlanInput, member: Member): readonly Finding[] => {
  if (wantedOf(input, member) === null) return []
  const guarded = input.settled.firewall?.hosts[member.id]?.guarded ?? []
  const open = unguarded(member, guarded)
  return [
    ...against(input, member, guarded).map((said) => finding('fatal', said, [member.id])),
    ...(open.length === 0
      ? []
      : [
          finding('note', say('finding.unguarded', { host: member.name, interfaces: open.join(', ') }), [
            member.id,
          ]),
        ]),
  ]
}

/** If no prober is in an admin network, SSH reachability is only derived from the rules and never tested. */
const findPaper = (input: PlanInput): readonly Finding[] => {
  const trying = membersOf(input).filter((member) => !isConfirmed(input, member))
  const isTried = input.settled.firewall === undefined || input.settled.firewall.witnesses.length > 0
  return isTried || trying.length === 0
    ? []
    : [
        finding(
          'note',
          say('finding.firewall-paper', { ports: (input.spec.firewall?.ssh ?? []).join(', ') }),
          [],
        ),
      ]
}

/** Notes that the rules are rolled back unless the approving command keeps running to probe the hosts. */
const findOperator = (input: PlanInput): readonly Finding[] => {
  const address = input.settled.firewall?.operator
  const trying = membersOf(input).filter((member) => !isConfirmed(input, member))
  return address === undefined
    ? []
    : trying.map(({ id, name }) => finding('note', say('finding.operator', { host: name, address }), [id]))
}

/**
 * Reports problems with the spec's firewall: an unsupported host, another active firewall, no prober,
 * interfaces added since the approval, or an SSH session that would be cut off. The host checks its SSH
 * sessions again before the trial.
 */
export const findFirewall = (input: PlanInput): readonly Finding[] =>
  input.spec.firewall === undefined
    ? []
    : [
        ...membersOf(input).flatMap((member) => judgeHost(input, member)),
        ...findPaper(input),
        ...findOperator(input),
      ]
