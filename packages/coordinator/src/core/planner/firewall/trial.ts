import {
  type ClusterSpec,
  createMessage,
  firewallOf,
  type FirewallProber,
  type FirewallSource,
  type HostId,
  includesPort,
  type Message,
  type PlannerInput,
  type Wait,
} from '@drover/protocol'
import { hasMoved } from '../addresses/address-moves.ts'
import type { Member } from '../cluster-state/members.ts'
import { isOfflinePastGrace } from '../cluster-state/membership.ts'
import { isRestoring, restoreRequestOf } from '../requests.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'
import type { DesiredFirewall } from './ruleset.ts'

/**
 * How many probers (machines that test a host's firewall from outside) are used at a time and named in
 * messages.
 */
export const MAX_PROBERS = 3

/**
 * True if the admin networks include every address. Such rules can't lock anyone out of SSH, so SSH isn't
 * probed. The admin networks then don't show which machines have a route to the hosts, so no machine outside
 * the cluster is used as a prober.
 */
export const isSshOpenToAll = (spec: ClusterSpec): boolean =>
  areAdminsEveryone(firewallOf(spec)?.admins ?? [])

export const EVERYONE = ['0.0.0.0/0', '::/0'] as const

export const areAdminsEveryone = (admins: readonly string[]): boolean =>
  EVERYONE.every((cidr) => admins.includes(cidr))

const hasAdminProber = ({ resolved }: PlannerInput): boolean => (resolved.firewall?.witnesses.length ?? 0) > 0

const siteOf = ({ view }: PlannerInput, id: HostId): string => view.hosts[id]?.labels['site'] ?? ''

/** The rules admit a member only at its node address. */
const canProbeNow = (input: PlannerInput, id: HostId): boolean =>
  input.view.hosts[id]?.online.value === true && !hasMoved(input, id)

/**
 * True for a member whose probe result is awaited. An unreachable member may be permanently lost, so it isn't
 * awaited during a restore. It also isn't awaited once it has been offline for a while and the rules can be
 * confirmed without it.
 */
const isProbingMember = (input: PlannerInput, id: HostId): boolean => {
  const host = input.view.hosts[id]
  if (host === undefined || canProbeNow(input, id)) return host !== undefined
  const isLongAbsent = hasMoved(input, id) || isOfflinePastGrace(input, host)
  return !isRestoring(input) && !((hasAdminProber(input) || isSshOpenToAll(input.spec)) && isLongAbsent)
}

const hasOtherProber = (input: PlannerInput, id: HostId): boolean => {
  if (hasAdminProber(input)) return true
  for (const other in input.resolved.roles)
    if (other !== id && isProbingMember(input, other as HostId)) return true
  return false
}

/**
 * True if a host is probed from itself, because there is no other machine. That proves little, so it is only
 * done where the host can't be lost: if SSH stays open to all, or in a restore onto the coordinator's host.
 */
const isProbedLocally = (input: PlannerInput, id: HostId): boolean =>
  (isSshOpenToAll(input.spec) ||
    (restoreRequestOf(input) !== undefined &&
      typeof input.resolved.firewall?.hosts[id]?.coordinator === 'number')) &&
  !hasOtherProber(input, id)

/**
 * Returns the members after this one, then those before it, so that a thousand hosts don't all use the same
 * three probers.
 */
const othersFrom = (input: PlannerInput, id: HostId): readonly HostId[] => {
  const ids = Object.keys(input.resolved.roles) as HostId[]
  const at = ids.indexOf(id)
  return [...ids.slice(at + 1), ...ids.slice(0, Math.max(0, at))].filter((other) =>
    isProbingMember(input, other),
  )
}

/** True if anything could probe a member's firewall from outside. */
export const hasProber = (input: PlannerInput, { id }: Member): boolean =>
  hasOtherProber(input, id) || isProbedLocally(input, id)

/**
 * Returns the machines that could test a host's firewall, best first: those allowed to reach its SSH port,
 * members at other sites, then the rest. They may be offline.
 */
export const probersFor = (input: PlannerInput, { id }: Member): readonly FirewallProber[] => {
  if (isProbedLocally(input, id)) return [isSshOpenToAll(input.spec) ? id : 'coordinator']
  const others = othersFrom(input, id).filter((other) => !hasMoved(input, other))
  const site = siteOf(input, id)
  const otherSites = others.filter((other) => siteOf(input, other) !== site)
  const sameSite = others.filter((other) => siteOf(input, other) === site)
  return [...(input.resolved.firewall?.witnesses ?? []), ...otherSites, ...sameSite]
}

const nameOf = ({ resolved, view }: PlannerInput, prober: FirewallProber): string => {
  if (prober === 'coordinator') return 'the coordinator'
  return prober === 'operator'
    ? `the drover command at ${resolved.firewall?.operator ?? ''}`
    : (view.hosts[prober]?.name ?? prober)
}

/** Returns the display names of the probers that would be asked first. */
const proberNames = (input: PlannerInput, member: Member): string => {
  const first = probersFor(input, member).slice(0, MAX_PROBERS)
  return first.map((prober) => nameOf(input, prober)).join(', ') || 'nobody'
}

/** Returns the firewall sources (anyone, nodes, servers, admins) from which some machine can probe this host. */
const sourcesOf = (input: PlannerInput, { id }: Member): ReadonlySet<FirewallSource> => {
  const others = Object.keys(input.resolved.roles).filter(
    (key) => key !== id && isProbingMember(input, key as Member['id']),
  )
  const has = {
    nodes: others.length > 0 || isProbedLocally(input, id),
    servers: others.some((key) => input.resolved.roles[key as Member['id']] === 'server'),
  }
  return new Set<FirewallSource>([
    'anyone',
    ...(has.nodes ? ['nodes' as const] : []),
    ...(has.servers ? ['servers' as const] : []),
    ...((input.resolved.firewall?.witnesses.length ?? 0) > 0 ? ['admins' as const] : []),
  ])
}

/**
 * Returns the TCP ports that must stay open and that another machine is able to test. New firewall rules are
 * kept only if each of them is reached.
 */
export const portsToProbe = (
  input: PlannerInput,
  member: Member,
  { ruleset, keep }: DesiredFirewall,
): readonly number[] => {
  const sources = sourcesOf(input, member)
  const ranges = ruleset.admit
    .filter(({ from, proto }) => proto === 'tcp' && sources.has(from))
    .flatMap(({ ports }) => ports)
  return keep.filter((port) => includesPort(ranges, port))
}

/**
 * The result from one machine (`witness`) that tested new firewall rules: the ports it was asked to connect
 * to, and those it reached.
 */
export type TrialProbeResult<W> = {
  readonly witness: W
  readonly asked: readonly number[]
  readonly reached: readonly number[]
}

/**
 * The outcome of testing new firewall rules from other machines. `witnessed`: every port was reached and no
 * machine was blocked. `doubted`: one was blocked. `open`: results are still missing.
 */
type FirewallTrialVerdict<W> =
  | { readonly kind: 'witnessed' | 'open' }
  | { readonly kind: 'doubted'; readonly witness: W; readonly missed: readonly number[] }

/**
 * Decides from the probe results whether new firewall rules passed their test. Every required port must be
 * reached, and a single blocked probe fails the test even if others got through.
 */
export const evaluateFirewallTrial = <W>(
  required: readonly number[],
  results: readonly TrialProbeResult<W>[],
): FirewallTrialVerdict<W> => {
  for (const { witness, asked, reached } of results) {
    const missed = asked.filter((port) => !reached.includes(port))
    if (missed.length > 0) return { kind: 'doubted', witness, missed }
  }
  const reached = new Set(results.flatMap((result) => result.reached))
  return { kind: required.length > 0 && required.every((port) => reached.has(port)) ? 'witnessed' : 'open' }
}

/** Returns the hosts that could probe a member's trial, if all of them are absent. */
const absentFromTrial = (input: PlannerInput, id: HostId): readonly HostId[] => {
  if (hasAdminProber(input)) return []
  for (const other in input.resolved.roles) if (other !== id && canProbeNow(input, other as HostId)) return []
  return othersFrom(input, id).slice(0, MAX_PROBERS)
}

export const trialHostsWait = ({ id, name }: Member, absent: readonly HostId[]): Wait => ({
  kind: 'firewall-trial-hosts',
  key: `trial-hosts@${id}`,
  reason: createMessage('wait.trial-hosts', { host: name }),
  on: absent,
  endsWhen: createMessage('wait.trial-hosts.ends'),
  limit: WAIT_LIMITS_MS.offline,
  assume: {},
})

/** Holds back a trial that could only fail. A plan's preview assumes that the absent hosts return. */
export const waitForTrialHosts = (input: PlannerInput, member: Member): Wait | null => {
  const absent = input.isPredicted === true ? [] : absentFromTrial(input, member.id)
  return absent.length === 0 ? null : trialHostsWait(member, absent)
}

/** How long to wait for a host's rollback report after its firewall trial expires, before asking the operator. */
const GRACE_MS = 30_000

/**
 * Waits until another machine has connected to the host through its new firewall rules. If none does, the
 * host rolls them back automatically.
 */
export const waitFirewallProbe = (input: PlannerInput, member: Member, wanted: DesiredFirewall): Wait => ({
  kind: 'firewall-probe',
  key: `witness@${member.id}`,
  reason: createMessage('wait.witness', {
    witnesses: proberNames(input, member),
    ports: portsToProbe(input, member, wanted).join(', ') || wanted.keep.join(', '),
  }),
  on: [member.id],
  endsWhen: createMessage('wait.witness.ends', { seconds: firewallOf(input.spec)?.window ?? 0 }),
  limit: (firewallOf(input.spec)?.window ?? 0) * 1000 + GRACE_MS,
  assume: { hosts: { [member.id]: { witnessed: wanted.rules } } },
})

/**
 * The wait used when a firewall probe was blocked on a required port. It times out at once, so that the
 * operator must decide how to continue.
 */
export const failedProbeWait = (member: Member, doubt: Message): Wait => ({
  kind: 'firewall-probe-failed',
  key: `doubt@${member.id}`,
  reason: doubt,
  on: [member.id],
  endsWhen: createMessage('wait.doubt.ends'),
  limit: 0,
  assume: {},
})
