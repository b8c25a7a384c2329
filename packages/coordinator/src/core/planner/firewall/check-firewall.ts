import {
  canonicalAddress,
  createMessage,
  type Finding,
  firewallOf,
  type Message,
  type PlannerInput,
  type Ruleset,
} from '@drover/protocol'
import { VIRTUAL_INTERFACE_KINDS } from '@drover/protocol/net'
import { isPrivateAddress } from '@drover/protocol/summary'
import { rulesetAllows } from '@drover/protocol/firewall'
import { finding } from '../finding.ts'
import { filteredInterfaces } from './resolve-firewall.ts'
import { desiredFirewallOf, frontEndOf, isFirewallConfirmed } from './firewall-state.ts'
import { hasProber, isSshOpenToAll } from './trial.ts'
import { externalAddressOf } from '../cluster-state/addresses.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { hasDroverFirewall } from '../cluster-state/host-state.ts'

const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'

/**
 * Returns the host's open SSH sessions that the ruleset would block, each as `peer to port`. Sessions on
 * unfiltered interfaces are ignored.
 */
export const blockedSshSessions = (
  { measured, own }: Pick<Member, 'measured' | 'own'>,
  ruleset: Ruleset,
): readonly string[] => {
  const unfiltered = new Set(
    (measured?.value.addresses ?? [])
      .filter(({ iface }) => !ruleset.guarded.includes(iface))
      .map(({ ip }) => canonicalAddress(ip)),
  )
  const isFiltered = (local: string): boolean =>
    !isLoopback(local) && !unfiltered.has(canonicalAddress(local))
  const blocked = own.firewall.ssh.filter(
    ({ local, port, peer }) =>
      isFiltered(local) && !rulesetAllows(ruleset, { from: peer, proto: 'tcp', port }),
  )
  return [...new Set(blocked.map(({ peer, port }) => `${peer} to port ${String(port)}`))]
}

/** The maximum number of interfaces in a ruleset. */
const MAX_INTERFACES = 16

const unfilteredInterfaces = ({ measured }: Member, guarded: readonly string[]): readonly string[] =>
  measured === undefined
    ? []
    : filteredInterfaces(measured.value, guarded[0] ?? '').filter(
        (name) => name !== '' && !guarded.includes(name),
      )

/**
 * Reports the SSH sessions that new firewall rules would cut off. Rules already in force aren't checked,
 * since they let the current sessions in.
 */
const sshCutOffMessage = (input: PlannerInput, member: Member): Message | null => {
  const wanted = desiredFirewallOf(input, member)
  if (wanted === null || isFirewallConfirmed(input, member)) return null
  // Servers briefly connect to each other's SSH port to measure latency, so those sessions are ignored.
  const own = new Set(Object.values(input.resolved.node).map(({ ip }) => ip))
  const cut = blockedSshSessions(member, wanted.ruleset).filter(
    (session) => !own.has(session.split(' ')[0] ?? ''),
  )
  return cut.length === 0
    ? null
    : createMessage('finding.cut-off-ssh', { host: member.name, sessions: cut.join(', ') })
}

/** Returns the reasons why the host can't have Drover's firewall. */
const firewallBlockers = (
  input: PlannerInput,
  member: Member,
  guarded: readonly string[],
): readonly Message[] => {
  const {
    name,
    own: { firewall },
  } = member
  const message = [
    firewall.backend === null ? createMessage('finding.firewall-backend', { host: name }) : null,
    firewall.inCharge === null || frontEndOf(firewall) !== undefined
      ? null
      : createMessage('finding.firewall-other', { host: name, other: firewall.inCharge }),
    guarded.length > MAX_INTERFACES
      ? createMessage('finding.firewall-interfaces', {
          host: name,
          count: guarded.length,
          most: MAX_INTERFACES,
        })
      : null,
    sshCutOffMessage(input, member),
    !isFirewallConfirmed(input, member) && !hasProber(input, member)
      ? createMessage('finding.no-witness', {
          host: name,
          admins: (firewallOf(input.spec)?.admins ?? []).slice(0, 3).join(', '),
        })
      : null,
  ]
  return message.flatMap((one) => (one === null ? [] : [one]))
}

/** A remote agent with a private address arrives from a NAT address, which only the spec can name. */
const checkNatAddress = ({ resolved }: PlannerInput, { id, name: host }: Member): readonly Finding[] => {
  const { ip = '', remote } = resolved.node[id] ?? {}
  const isHidden = remote === true && isPrivateAddress(ip)
  return isHidden && externalAddressOf(resolved, id, ip) === undefined
    ? [finding('fatal', createMessage('finding.firewall-nat', { host, ip }), [id])]
    : []
}

const checkHostFirewall = (input: PlannerInput, member: Member): readonly Finding[] => {
  if (desiredFirewallOf(input, member) === null) return []
  const { guarded = [], nodeInterface } = input.resolved.firewall?.hosts[member.id] ?? {}
  const open = unfilteredInterfaces(member, guarded).filter(
    (name) =>
      nodeInterface === undefined ||
      VIRTUAL_INTERFACE_KINDS.includes(member.measured?.value.links?.[name] ?? ''),
  )
  return [
    ...firewallBlockers(input, member, guarded).map((message) => finding('fatal', message, [member.id])),
    ...checkNatAddress(input, member),
    ...(open.length === 0
      ? []
      : [
          finding(
            'note',
            createMessage('finding.unguarded', { host: member.name, interfaces: open.join(', ') }),
            [member.id],
          ),
        ]),
  ]
}

/**
 * Adds a note when no machine in an admin network can probe the firewall, so that SSH access is only inferred
 * from the rules and never tested.
 */
const checkUnprobedSsh = (input: PlannerInput): readonly Finding[] => {
  const unconfirmed = membersOf(input).filter((member) => !isFirewallConfirmed(input, member))
  const isProbed = input.resolved.firewall === undefined || input.resolved.firewall.witnesses.length > 0
  return isProbed || isSshOpenToAll(input.spec) || unconfirmed.length === 0
    ? []
    : [
        finding(
          'note',
          createMessage('finding.firewall-paper', { ports: (firewallOf(input.spec)?.ssh ?? []).join(', ') }),
          [],
        ),
      ]
}

/**
 * When the CLI is what probes the new firewall rules, adds a note that it must keep running after approval,
 * or the rules are rolled back.
 */
const checkOperatorProbe = (input: PlannerInput): readonly Finding[] => {
  const address = input.resolved.firewall?.operator
  const unconfirmed = membersOf(input).filter((member) => !isFirewallConfirmed(input, member))
  return address === undefined
    ? []
    : unconfirmed.map(({ id, name }) =>
        finding('note', createMessage('finding.operator', { host: name, address }), [id]),
      )
}

/**
 * Reports problems with the spec's firewall: an unsupported host, another active firewall, no machine to test
 * the rules from, interfaces added since the approval, or an SSH session that would be cut off. Each host
 * rechecks its SSH sessions before it applies new rules.
 */
export const checkFirewallRequirements = (input: PlannerInput): readonly Finding[] =>
  firewallOf(input.spec) === undefined
    ? []
    : [
        ...membersOf(input).flatMap((member) => checkHostFirewall(input, member)),
        ...checkUnprobedSsh(input),
        ...checkOperatorProbe(input),
      ]

const MERGE_WARNINGS = {
  ufw: 'finding.front-end.ufw',
  firewalld: 'finding.front-end.firewalld',
  iptables: 'finding.front-end.iptables',
} as const

/** Reports what happens to a host's own firewall when Drover's firewall is added or removed. */
export const checkFrontEnd = ({ spec }: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  const frontEnd = frontEndOf(own.firewall)
  const left = frontEnd ?? own.firewall.replaced
  const { cluster } = spec
  if (firewallOf(spec) === undefined)
    return left !== undefined && hasDroverFirewall(member)
      ? [finding('asks', createMessage('finding.front-end.left', { cluster, host, frontEnd: left }), [id])]
      : []
  const isReplaced = firewallOf(spec)?.existing === 'replace' && frontEnd !== 'iptables'
  return frontEnd === undefined || hasDroverFirewall(member) || isReplaced
    ? []
    : [finding('asks', createMessage(MERGE_WARNINGS[frontEnd], { host }), [id])]
}
