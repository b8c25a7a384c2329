import type { OwnFacts } from './facts/index.ts'
import type { HostId, Time } from './ids.ts'
import type { Measured } from './inventory/measured.ts'
import type { Said } from './said.ts'

/** A value and when it was last seen (coordinator's clock, ms); what was never seen is an absent key. */
export type Fact<T> = { readonly value: T; readonly seenAt: Time }

/** A host's part in a cluster. */
export type Role = 'server' | 'agent'

/** What others say of a host. */
export type HeardFacts = {
  /** The host's Node object as a server of its cluster sees it. */
  readonly node: 'absent' | 'notReady' | 'ready' | 'cordoned'
  /** The version of k3s that the host's Node shows; null: nobody tells. */
  readonly kubelet: string | null
  /** Drover itself has cordoned the Node, for as long as the host is upgraded. */
  readonly drained: boolean
  /** Labels and taints that Drover gave the Node and that it still has, as words; absent: nobody knows. */
  readonly given: readonly string[]
  /**
   * What the members that vote list of the host's etcd member; the coordinator's own knowledge, from what
   * other servers tell.
   */
  readonly listed: 'none' | 'learner' | 'voter'
  /**
   * Digest of the staged rules that witnesses have reached the host under; the coordinator's own knowledge,
   * not the host's word.
   */
  readonly witnessed: string | null
  /**
   * True where k3s on the host sends its token only to a server with the CA that the cluster's servers tell;
   * the coordinator's own knowledge. Absent: none of them tells, or the host doesn't.
   */
  readonly pinned: boolean
}

/** What can be predicted of a host: only what an effect can name. */
export type HostFacts = OwnFacts & HeardFacts

const HEARD = [
  'node',
  'kubelet',
  'drained',
  'given',
  'listed',
  'witnessed',
  'pinned',
] as const satisfies readonly (keyof HeardFacts)[]

const isHeard = (name: string): boolean => HEARD.some((one) => one === name)

/** Facts of a host apart: those that it tells itself, and those that others do. */
export const splitFacts = (
  facts: Partial<HostFacts>,
): { readonly own: Partial<OwnFacts>; readonly heard: Partial<HeardFacts> } => {
  const all = Object.entries(facts)
  return {
    own: Object.fromEntries(all.filter(([name]) => !isHeard(name))),
    heard: Object.fromEntries(all.filter(([name]) => isHeard(name))),
  }
}

/** What can be predicted of a cluster as a whole. */
export type ClusterFacts = {
  /** `up`: a server's `/readyz` answers ok. */
  readonly api: 'down' | 'up'
  /** Requests that were answered, by id. */
  readonly answered: Readonly<Record<string, true>>
  /** The server whose etcd member leads the others; null: none that is known. */
  readonly leader: HostId | null
  /** A server that votes and tells another CA than those before it; null: all tell the same. */
  readonly otherCa: HostId | null
  /** A server that is up and has yet to tell its CA; null: one has told, or none is up. */
  readonly awaitedCa: HostId | null
  /** Only in a forecast: it goes on as if the window of upgrades had opened. */
  readonly window: 'open'
}

/** One host as rules see it. */
export type HostView = {
  readonly name: string
  readonly online: Fact<boolean>
  readonly labels: Readonly<Record<string, string>>
  readonly arch: 'amd64' | 'arm64'
  /** What its Drover agent can do; see `Capability`. */
  readonly capability: number
  /** The only part that its join token lets the host take. */
  readonly mayBe: Role | 'any'
  /** The cluster that an approval has given the host to, also before its claim is written. */
  readonly cluster: string | null
  /** Absent: active. Nothing is planned on a host that is anything else. */
  readonly state?: 'pending' | 'suspended' | 'revoked'
  /** Two machines hold this host's key: until a person says which one it is, nothing is sent to either. */
  readonly clone?: boolean
  /**
   * Why the firewall on trial cannot be trusted: witnesses say different things of it. Goes when a person has
   * the run go on.
   */
  readonly doubt?: Said
  readonly measured?: Fact<Measured>
  /** What its own agent last told of it, at `seenAt`; as on a bare host where it never told anything (null). */
  readonly own: OwnFacts
  readonly seenAt: Time | null
  /** What others say of it; absent: nobody does. */
  readonly heard: Partial<HeardFacts>
}

/** What is observed of a cluster: only what rules read, every fact with its age. */
export type View = {
  readonly cluster: string
  readonly hosts: Readonly<Record<HostId, HostView>>
  readonly facts: { readonly [K in keyof ClusterFacts]?: Fact<ClusterFacts[K]> }
}

/** Replaces whole facts; stamped with the time of the input when applied. */
export type ViewPatch = {
  readonly hosts?: Readonly<Record<string, Partial<HostFacts>>>
  readonly cluster?: Partial<ClusterFacts>
}

/**
 * Ages in ms after which a fact is stale; `etcd`: what a member says of itself while a run changes the
 * members, when it is told four times a second.
 */
export const STALE_AFTER = { host: 45_000, inventory: 900_000, etcd: 5_000 } as const
