import {
  canonicalMembers,
  canonicalRuleset,
  type ClusterSpec,
  type HostId,
  type Members,
  type MembersRef,
  type PlanInput,
  refOf,
  type Role,
  rulesDigest,
  type Ruleset,
  type Settled,
} from '@drover/protocol'
import { ownTcpPorts } from './cluster-ports.ts'
import { hostOpenings, openingsOf } from './openings.ts'

/** The firewall that a host should have, with the digests of its rules and of its member list. */
export type Desired = {
  readonly ruleset: Ruleset
  readonly rules: string
  readonly members: string
  /** The reference to the member list that actions carry. */
  readonly ref: MembersRef
  /** The TCP ports that must stay reachable, which probers test. */
  readonly keep: readonly number[]
}

type Sources = { readonly list: Members; readonly ref: MembersRef }
type Known = {
  readonly spec: ClusterSpec
  readonly sources: Sources
  readonly hosts: Map<HostId, Desired | null>
}

/**
 * A resolved config is one immutable object, so the firewalls derived from it are computed once, even for a
 * thousand hosts.
 */
const KNOWN = new WeakMap<Settled, Known>()

const addressesOf = (settled: Settled, only?: Role): string[] =>
  (Object.keys(settled.roles) as HostId[])
    .filter((id) => only === undefined || settled.roles[id] === only)
    .flatMap((id) => settled.node[id]?.ip ?? [])

const MEMBERS = new WeakMap<Settled, Sources>()

/** Returns a cluster's member addresses and their digest, cached per resolved config. */
export const settledMembers = (settled: Settled): Sources => {
  const known = MEMBERS.get(settled)
  if (known !== undefined) return known
  const list = canonicalMembers({ nodes: addressesOf(settled), servers: addressesOf(settled, 'server') })
  const made = { list, ref: refOf(list) }
  MEMBERS.set(settled, made)
  return made
}

const makeDesired = (
  input: Pick<PlanInput, 'spec' | 'settled'>,
  sources: Sources,
  id: HostId,
): Desired | null => {
  const { spec, settled } = input
  const { firewall, network } = spec
  const role = settled.roles[id]
  const host = settled.firewall?.hosts[id]
  if (firewall === undefined || role === undefined || host === undefined) return null
  const rules = canonicalRuleset({
    guarded: [...host.guarded],
    nodes: [],
    servers: [],
    admins: firewall.admins,
    admit: [...openingsOf(spec, role), ...hostOpenings(host, '')].map(({ from, proto, ports }) => ({
      from,
      proto,
      ports,
    })),
    overlay: [network.pods, network.services],
    ...(host.outside === undefined ? {} : { outside: [...host.outside] }),
    ...(role === 'server' && spec.vip?.by === 'keepalived' ? { vrrp: true } : {}),
  })
  const ruleset: Ruleset = { ...rules, ...sources.list }
  const keep = [
    ...new Set([
      ...firewall.ssh,
      ...ownTcpPorts(spec, role),
      ...(host.coordinator === null ? [] : [host.coordinator]),
    ]),
  ].toSorted((a, b) => a - b)
  return { ruleset, rules: rulesDigest(ruleset), members: sources.ref.digest, ref: sources.ref, keep }
}

/**
 * Returns the firewall that the spec and resolved config give a host, or null if the spec has none. The
 * result is deterministic.
 */
export const desiredFirewall = (input: Pick<PlanInput, 'spec' | 'settled'>, id: HostId): Desired | null => {
  let known = KNOWN.get(input.settled)
  if (known?.spec !== input.spec) {
    known = { spec: input.spec, sources: settledMembers(input.settled), hosts: new Map() }
    KNOWN.set(input.settled, known)
  }
  const found = known.hosts.get(id)
  if (found !== undefined) return found
  const made = makeDesired(input, known.sources, id)
  known.hosts.set(id, made)
  return made
}
