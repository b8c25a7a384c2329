import { randomUUID } from 'node:crypto'
import {
  firewallOf,
  type FirewallProber,
  type HostId,
  type PlannerInput,
  isBelowFloor,
} from '@drover/protocol'
import { rulesetAllows } from '@drover/protocol/firewall'
import type { ChangeDeps, Context } from '../../../fleet/context.ts'
import {
  isSshOpenToAll,
  MAX_PROBERS,
  portsToProbe,
  probersFor,
} from '../../../core/planner/firewall/trial.ts'
import type { DesiredFirewall } from '../../../core/planner/firewall/ruleset.ts'
import {
  desiredFirewallOf,
  isFirewallOnTrial,
  isFirewallUnreadable,
} from '../../../core/planner/firewall/firewall-state.ts'
import { type Member, membersOf } from '../../../core/planner/cluster-state/members.ts'
import { areApart, externalAddressOf } from '../../../core/planner/cluster-state/addresses.ts'
import {
  type FirewallTrial,
  type FirewallTrialProbe,
  isProbePending,
} from '../../../fleet/state/firewall-trial.ts'
import { isCloned } from '../../../fleet/state/queries.ts'
import { outsideLock } from '../../../system/lock.ts'
import { concludeFirewallTrial, handleFirewallProbeResult } from './handle-probe-result.ts'

type Deps = ChangeDeps & Pick<Context, 'log' | 'location' | 'dial' | 'hub' | 'emitEvent'>

/**
 * Has other machines (probers) connect to each host whose new firewall rules are being tested. Up to three
 * probers work at a time, chosen to cover every required port, and one that doesn't respond is replaced. The
 * results are dropped after the test, unless a prober couldn't reach a port.
 */
export const requestFirewallProbes = async (context: Deps, input: PlannerInput): Promise<void> => {
  if (firewallOf(input.spec) === undefined) return
  for (const member of membersOf(input)) await advanceTrial(context, input, member)
}

const advanceTrial = async (context: Deps, input: PlannerInput, member: Member): Promise<void> => {
  const { trials } = context.state
  const wanted = desiredFirewallOf(input, member)
  const before = trials.get(member.id)
  if (isFirewallUnreadable(member)) return // Keep the results so far: they still count once the firewall can be read again.
  if (wanted === null || !isFirewallOnTrial(input, member)) {
    if (before?.doubt === null) trials.delete(member.id)
    return
  }
  const trial = await concludeFirewallTrial(
    context,
    member.id,
    before?.rules === wanted.rules ? before : newTrial(input, member, wanted),
  )
  const isOver = trial.witnessed || trial.doubt !== null
  trials.set(member.id, isOver ? trial : requestMoreProbes(context, { input, member, wanted, trial }))
}

const newTrial = (input: PlannerInput, member: Member, wanted: DesiredFirewall): FirewallTrial => ({
  cluster: input.spec.cluster,
  rules: wanted.rules,
  required: portsToProbe(input, member, wanted),
  asked: new Map(),
  witnessed: false,
  doubt: null,
})

type TrialContext = {
  readonly input: PlannerInput
  readonly member: Member
  readonly wanted: DesiredFirewall
  readonly trial: FirewallTrial
}

/** A prober (`witness`), its source address, and the ports that the new rules let that address reach. */
type ProbeRoute = {
  readonly witness: FirewallProber
  readonly from: string | null
  readonly ports: readonly number[]
}

const requestMoreProbes = (context: Deps, scope: TrialContext): FirewallTrial => {
  const { trial } = scope
  const asked = new Map(trial.asked)
  for (const [prober, entry] of asked) {
    if (entry.id !== null) continue
    asked.set(
      prober,
      sendProbe(context, scope, {
        way: { ...routeOf(context, scope, prober), ports: entry.ports },
        again: true,
      }),
    )
  }
  for (const way of nextRoutes(context, scope, asked))
    asked.set(way.witness, sendProbe(context, scope, { way, again: false }))
  return { ...trial, asked }
}

/**
 * Chooses the next machines to test the firewall: first those that cover required ports not yet tested, then
 * others until there are three.
 */
const nextRoutes = (
  context: Deps,
  scope: TrialContext,
  asked: ReadonlyMap<FirewallProber, FirewallTrialProbe>,
): readonly ProbeRoute[] => {
  const active = [...asked.values()].filter(
    (entry) => entry.reached !== null || isProbePending(entry, context.now()),
  )
  const covered = new Set(active.flatMap(({ ports }) => ports))
  const routes = probersFor(scope.input, scope.member)
    .filter((prober) => !asked.has(prober) && isAvailable(context, prober))
    .slice(0, MAX_PROBERS * 4)
    .map((prober) => routeOf(context, scope, prober))
    .filter(({ ports }) => ports.length > 0)
  const chosen: ProbeRoute[] = []
  for (const way of routes) {
    if (!scope.trial.required.some((port) => way.ports.includes(port) && !covered.has(port))) continue
    chosen.push(way)
    for (const port of way.ports) covered.add(port)
  }
  const more = routes
    .filter((way) => !chosen.includes(way))
    .slice(0, Math.max(0, MAX_PROBERS - active.length - chosen.length))
  return [...chosen, ...more]
}

const isAvailable = (context: Deps, prober: FirewallProber): boolean => {
  if (prober === 'coordinator' || prober === 'operator') return true
  const host = context.state.hosts.get(prober)
  return (
    context.hub().session(prober)?.state === 'active' &&
    host?.state === 'active' &&
    !isCloned(host) &&
    !isBelowFloor(host)
  )
}

/**
 * Returns the source addresses from which a machine could test the firewall. A cluster member uses its node
 * address; any other machine needs one in the admin networks.
 */
const addressesOf = (context: Deps, { input }: TrialContext, prober: FirewallProber): readonly string[] => {
  if (prober === 'coordinator') return context.location.addresses
  if (prober === 'operator')
    return [input.resolved.firewall?.operator ?? ''].filter((address) => address !== '')
  const own = input.resolved.node[prober]?.ip
  if (own !== undefined) return [own]
  return (context.state.hosts.get(prober)?.inventory.sections.network?.nics ?? []).flatMap((nic) =>
    nic.addresses.map(({ ip }) => ip),
  )
}

const routeOf = (context: Deps, scope: TrialContext, prober: FirewallProber): ProbeRoute => {
  const { ruleset } = scope.wanted
  // An external firewall may block the SSH port between members.
  const keep = isSshOpenToAll(scope.input.spec) ? scope.trial.required : scope.wanted.keep
  const routes = addressesOf(context, scope, prober).map((from) => ({
    witness: prober,
    from,
    ports: keep.filter((port) => rulesetAllows(ruleset, { from, proto: 'tcp', port })),
  }))
  return (
    routes.toSorted((a, b) => b.ports.length - a.ports.length)[0] ?? {
      witness: prober,
      from: null,
      ports: [],
    }
  )
}

/** Returns the host's externally reachable address, for nodes that have a private network of their own. */
const outsideAddress = ({ input: { resolved }, member }: TrialContext): string | undefined => {
  const { outside = [] } = resolved.firewall?.hosts[member.id] ?? {}
  const own = member.measured?.value.addresses.find(
    ({ iface, ip }) => outside.includes(iface) && !ip.startsWith('fe80:'),
  )
  const [behindNat] = resolved.node[member.id]?.externalIps ?? []
  return [behindNat, ...[resolved.external?.[member.id], own].map((one) => one?.ip)].find(Boolean)
}

/**
 * Returns the address to probe: normally the host's node address. A retry from outside the cluster uses the
 * external address, because there may be no route into the node network. So does a member at another site.
 */
const addressFor = (scope: TrialContext, prober: FirewallProber, again: boolean): string => {
  const { resolved } = scope.input
  const { id } = scope.member
  const own = resolved.node[id]?.ip ?? ''
  if (!Object.hasOwn(resolved.node, prober)) return (again ? outsideAddress(scope) : undefined) ?? own
  return (areApart(resolved, id, prober as HostId) ? externalAddressOf(resolved, id, own) : undefined) ?? own
}

const sendProbe = (
  context: Deps,
  scope: TrialContext,
  options: { readonly way: ProbeRoute; readonly again: boolean },
): FirewallTrialProbe => {
  const { witness: prober, from, ports } = options.way
  const { member } = scope
  const id = randomUUID()
  const ip = addressFor(scope, prober, options.again)
  if (prober === 'coordinator') probeFromCoordinator(context, { id, host: member.id, ip, ports })
  else if (prober !== 'operator') {
    const targets = ports.map((port) => ({ host: member.id, ip, port }))
    // Set no source address for another site, because the route there may not use the node address's
    // interface.
    const { resolved } = scope.input
    const isApart = Object.hasOwn(resolved.node, prober) && areApart(resolved, member.id, prober)
    context
      .hub()
      .session(prober)
      ?.send('probe', { id, from: isApart ? null : from, targets, tries: 3 })
      .catch((error: unknown) => {
        context.log.warn({ host: prober, error }, "couldn't ask a host to test the new firewall rules")
      })
  }
  return { id, at: context.now(), ip, ports, again: options.again, reached: null }
}

/** Probes from the coordinator itself, in the background. A nearby host answers before the round has ended. */
const probeFromCoordinator = (
  context: Deps,
  options: {
    readonly id: string
    readonly host: HostId
    readonly ip: string
    readonly ports: readonly number[]
  },
): void => {
  const { id, host, ip, ports } = options
  Promise.all(ports.map(async (port) => ({ host, ip, port, ...(await context.dial({ ip, port })) })))
    .then((results) =>
      outsideLock(() =>
        context.withLock(() => handleFirewallProbeResult(context, 'coordinator', { id, results })),
      ),
    )
    .catch((error: unknown) => context.log.error({ host, error }, "couldn't connect to a port"))
}
