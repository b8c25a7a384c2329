import { randomUUID } from 'node:crypto'
import { admits, type HostId, type PlanInput, type Witness } from '@drover/protocol'
import type { Context } from '../context.ts'
import { requiredPorts } from '../core/planner/firewall/required-ports.ts'
import type { Desired } from '../core/planner/firewall/ruleset.ts'
import { isOnTrial, isUnread, wantedOf } from '../core/planner/firewall/state.ts'
import { WITNESSES, witnessesFor } from '../core/planner/firewall/witnesses.ts'
import { type Member, membersOf } from '../core/planner/servers/members.ts'
import { type Asked, isPending, type Trial } from '../world/trial.ts'
import { isCloned } from '../world/world.ts'
import { takeTestimony } from './take-testimony.ts'
import { weighTrial } from './weigh-trial.ts'

/**
 * Has probers connect to each host whose new firewall rules are on trial. Up to three probe at a time, chosen
 * to cover every required port, and one that doesn't respond is replaced. A finished trial is dropped unless
 * its result is in doubt.
 */
export const askWitnesses = async (context: Context, input: PlanInput): Promise<void> => {
  if (input.spec.firewall === undefined) return
  for (const member of membersOf(input)) await followTrial(context, input, member)
}

const followTrial = async (context: Context, input: PlanInput, member: Member): Promise<void> => {
  const { trials } = context.world
  const wanted = wantedOf(input, member)
  const before = trials.get(member.id)
  if (isUnread(member)) return // Keep the results so far: they still count once the firewall can be read again.
  if (wanted === null || !isOnTrial(input, member)) {
    if (before?.doubt === null) trials.delete(member.id)
    return
  }
  const trial = await weighTrial(
    context,
    member.id,
    before?.rules === wanted.rules ? before : newTrial(input, member, wanted),
  )
  const isOver = trial.witnessed || trial.doubt !== null
  trials.set(member.id, isOver ? trial : askMore(context, { input, member, wanted, trial }))
}

const newTrial = (input: PlanInput, member: Member, wanted: Desired): Trial => ({
  cluster: input.spec.cluster,
  rules: wanted.rules,
  required: requiredPorts(input, member, wanted),
  asked: new Map(),
  witnessed: false,
  doubt: null,
})

type OnTrial = {
  readonly input: PlanInput
  readonly member: Member
  readonly wanted: Desired
  readonly trial: Trial
}

/** A prober, the ports that the rules allow it to reach, and the source address that they allow. */
type Way = { readonly witness: Witness; readonly from: string | null; readonly ports: readonly number[] }

const askMore = (context: Context, of: OnTrial): Trial => {
  const { trial } = of
  const asked = new Map(trial.asked)
  for (const [witness, entry] of asked) {
    if (entry.id !== null) continue
    asked.set(
      witness,
      ask(context, of, { way: { ...wayOf(context, of, witness), ports: entry.ports }, again: true }),
    )
  }
  for (const way of nextWays(context, of, asked))
    asked.set(way.witness, ask(context, of, { way, again: false }))
  return { ...trial, asked }
}

/**
 * Chooses the next probers: first to cover the required ports that aren't covered yet, then until there are
 * three.
 */
const nextWays = (context: Context, of: OnTrial, asked: ReadonlyMap<Witness, Asked>): readonly Way[] => {
  const active = [...asked.values()].filter(
    (entry) => entry.reached !== null || isPending(entry, context.now()),
  )
  const covered = new Set(active.flatMap(({ ports }) => ports))
  const ways = witnessesFor(of.input, of.member)
    .filter((witness) => !asked.has(witness) && isThere(context, witness))
    .slice(0, WITNESSES * 4)
    .map((witness) => wayOf(context, of, witness))
    .filter(({ ports }) => ports.length > 0)
  const chosen: Way[] = []
  for (const way of ways) {
    if (!of.trial.required.some((port) => way.ports.includes(port) && !covered.has(port))) continue
    chosen.push(way)
    for (const port of way.ports) covered.add(port)
  }
  const more = ways
    .filter((way) => !chosen.includes(way))
    .slice(0, Math.max(0, WITNESSES - active.length - chosen.length))
  return [...chosen, ...more]
}

const isThere = (context: Context, witness: Witness): boolean => {
  if (witness === 'coordinator' || witness === 'operator') return true
  const host = context.world.hosts.get(witness)
  return context.hub().session(witness)?.state === 'active' && host?.state === 'active' && !isCloned(host)
}

/**
 * Returns a prober's candidate source addresses. A member probes from its node address, and any other prober
 * from an address in the admin networks.
 */
const addressesOf = (context: Context, { input }: OnTrial, witness: Witness): readonly string[] => {
  if (witness === 'coordinator') return context.place.addresses
  if (witness === 'operator')
    return [input.settled.firewall?.operator ?? ''].filter((address) => address !== '')
  const own = input.settled.node[witness]?.ip
  if (own !== undefined) return [own]
  return (context.world.hosts.get(witness)?.inventory.sections.network?.nics ?? []).flatMap((nic) =>
    nic.addresses.map(({ ip }) => ip),
  )
}

const wayOf = (context: Context, of: OnTrial, witness: Witness): Way => {
  const { ruleset, keep } = of.wanted
  const ways = addressesOf(context, of, witness).map((from) => ({
    witness,
    from,
    ports: keep.filter((port) => admits(ruleset, { from, proto: 'tcp', port })),
  }))
  return ways.toSorted((a, b) => b.ports.length - a.ports.length)[0] ?? { witness, from: null, ports: [] }
}

/** Returns the host's externally reachable address, for nodes that have a private network of their own. */
const outsideAddress = ({ input: { settled }, member }: OnTrial): string | undefined => {
  const { outside = [] } = settled.firewall?.hosts[member.id] ?? {}
  const own = member.measured?.value.addresses.find(
    ({ iface, ip }) => outside.includes(iface) && !ip.startsWith('fe80:'),
  )
  return (settled.external?.[member.id] ?? own)?.ip
}

/**
 * A non-member may have no route into the node network, so its second attempt targets the external address.
 */
const addressFor = (of: OnTrial, witness: Witness, again: boolean): string => {
  const { node } = of.input.settled
  const outside = again && !Object.hasOwn(node, witness) ? outsideAddress(of) : undefined
  return outside ?? node[of.member.id]?.ip ?? ''
}

const ask = (context: Context, of: OnTrial, about: { readonly way: Way; readonly again: boolean }): Asked => {
  const { witness, from, ports } = about.way
  const [{ member }, id, ip] = [of, randomUUID(), addressFor(of, witness, about.again)]
  if (witness === 'coordinator') dialHere(context, { id, host: member.id, ip, ports })
  else if (witness !== 'operator') {
    const targets = ports.map((port) => ({ host: member.id, ip, port }))
    context
      .hub()
      .session(witness)
      ?.send('probe', { id, from, targets, tries: 3 })
      .catch((error: unknown) => {
        context.log.warn({ host: witness, error }, "couldn't ask a host to test the new firewall rules")
      })
  }
  return { id, at: context.now(), ip, ports, again: about.again, reached: null }
}

/** Probes from the coordinator itself, in the background. */
const dialHere = (
  context: Context,
  about: {
    readonly id: string
    readonly host: HostId
    readonly ip: string
    readonly ports: readonly number[]
  },
): void => {
  const { id, host, ip, ports } = about
  Promise.all(ports.map(async (port) => ({ host, ip, port, ...(await context.dial({ ip, port })) })))
    .then((results) => context.turn(() => takeTestimony(context, 'coordinator', { id, results })))
    .catch((error: unknown) => context.log.error({ host, error }, "couldn't connect to a port"))
}
