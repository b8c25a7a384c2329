import type { SelfReportedFacts } from './index.ts'
import type { HostId, Role, Time } from '../base/ids.ts'
import type { HostMeasurements } from '../inventory/measured.ts'
import type { Message } from '../message.ts'
import type { Progress } from './progress.ts'

/**
 * A value and when it was last observed, in ms on the coordinator's clock. A fact that was never observed is
 * omitted.
 */
export type Fact<T> = { readonly value: T; readonly seenAt: Time }

/** Facts about a host that come from other hosts or from the coordinator, not from the host itself. */
export type ExternalFacts = {
  /** The state of the host's Node object, as seen by a server of its cluster. */
  readonly node: 'absent' | 'notReady' | 'ready' | 'cordoned'
  /** The k3s version shown on the host's Node, or null if no server reports it. */
  readonly kubelet: string | null
  /** True while Drover has cordoned the Node for the length of a run. */
  readonly drained: boolean
  /**
   * True once this run has evicted the Node's pods. Like `boot` and `healthy`, it is known only during a
   * reboot, drain or removal.
   */
  readonly evicted: boolean
  /** Set while the Node has an address that its host has lost, and the host has the one that it is to get. */
  readonly isMoving: true
  /** Set if a Node is cordoned, but counts as `notReady` because it is moving. */
  readonly hidesCordon: true
  /** Identifies the boot that the host last reported from. */
  readonly boot: string
  /** True if the Node is Ready, cordoned or not, and the host's own check of its kubelet passes. */
  readonly healthy: boolean
  /** The Drover-managed labels and taints that are still on the Node, in kubectl syntax. Omitted if unknown. */
  readonly given: readonly string[]
  /** The status of the host's etcd member, according to the member lists that the other voting servers report. */
  readonly listed: 'none' | 'learner' | 'voter'
  /**
   * The digest of the uncommitted firewall rules that passed a connection test from outside the host. The
   * coordinator records this; the host doesn't report it.
   */
  readonly witnessed: string | null
  /**
   * True if the host's k3s token pins the CA that the cluster's servers report. The coordinator derives this,
   * and omits it if the servers or the host don't report a CA.
   */
  readonly pinned: boolean
}

/** All of a host's state that the planner can predict changes to. */
export type HostFacts = SelfReportedFacts & ExternalFacts

const EXTERNAL_FACT_NAMES = [
  'node',
  'kubelet',
  'drained',
  'evicted',
  'boot',
  'healthy',
  'given',
  'listed',
  'witnessed',
  'pinned',
] as const satisfies readonly (keyof ExternalFacts)[]

const EXTERNAL_FACTS: ReadonlySet<string> = new Set(EXTERNAL_FACT_NAMES)

/** Splits a host's facts into those that it reports itself and those that come from other sources. */
export const splitFactsBySource = (
  facts: Partial<HostFacts>,
): { readonly own: Partial<SelfReportedFacts>; readonly external: Partial<ExternalFacts> } => {
  const own: Record<string, unknown> = {}
  const external: Record<string, unknown> = {}
  for (const [name, fact] of Object.entries(facts)) (EXTERNAL_FACTS.has(name) ? external : own)[name] = fact
  return { own, external }
}

/** All of the cluster-wide state that the planner can predict changes to. */
type ClusterFacts = {
  /** `up` if a server's `/readyz` returns ok. */
  readonly api: 'down' | 'up'
  /** The ids of the requests that have been fulfilled, and the finished steps of a restore of volumes. */
  readonly answered: Progress
  /**
   * etcd's voters as the servers last knew them, also while etcd is down, for each incarnation of which a
   * list is known. Null stands for a member that no known host has.
   */
  readonly voters: readonly { readonly incarnation: number; readonly hosts: readonly (HostId | null)[] }[]
  /** The server that is the etcd leader, or null if unknown. */
  readonly leader: HostId | null
  /** A voting server whose CA differs from another server's, or null if all report the same CA. */
  readonly otherCa: HostId | null
  /**
   * A running server that has not reported its CA yet. Null once any server has reported it, or if none is
   * running.
   */
  readonly awaitedCa: HostId | null
  /** Set only while building a plan, to simulate that the upgrade window has opened. */
  readonly window: 'open'
}

/** One host as planner rules see it. */
export type HostView = {
  readonly name: string
  readonly online: Fact<boolean>
  readonly labels: Readonly<Record<string, string>>
  readonly arch: 'amd64' | 'arm64'
  /** The capability level of the host's Drover agent; see `Capability`. */
  readonly capability: number
  /** The role that the host's join token restricts it to. */
  readonly mayBe: Role | 'any'
  /**
   * The cluster that an approved plan assigned the host to. It is set even before the host has recorded the
   * membership on its own disk.
   */
  readonly cluster: string | null
  /** Omitted for an active host. Nothing is planned for a host in any other state. */
  readonly state?: 'pending' | 'suspended' | 'revoked'
  /**
   * True if two machines are using this host's key. Neither is sent any steps until the operator says which
   * one is genuine.
   */
  readonly clone?: boolean
  /**
   * Set when the outside connection tests of new firewall rules disagree, so their result can't be trusted.
   * Cleared when the operator tells Drover to continue.
   */
  readonly doubt?: Message
  readonly measured?: Fact<HostMeasurements>
  /**
   * The facts that the host's agent last reported, at `seenAt`. If it never reported (`seenAt` is null),
   * these are the defaults of a fresh host.
   */
  readonly own: SelfReportedFacts
  readonly seenAt: Time | null
  /** How long the host took to read those facts. */
  readonly readMs?: number | undefined
  /** Facts about the host from other sources. A key is omitted if no source reports it. */
  readonly external: Partial<ExternalFacts>
}

/** The observed state of a cluster as planner rules see it, with a timestamp for every fact. */
export type View = {
  readonly cluster: string
  readonly hosts: Readonly<Record<HostId, HostView>>
  readonly facts: { readonly [K in keyof ClusterFacts]?: Fact<ClusterFacts[K]> }
}

/**
 * An update to the planner's view of a cluster. Each given fact replaces the old value entirely, and gets the
 * planner input's timestamp.
 */
export type ClusterViewPatch = {
  readonly hosts?: Readonly<Record<string, Partial<HostFacts>>>
  readonly cluster?: Partial<ClusterFacts>
}
