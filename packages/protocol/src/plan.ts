import type { HostId, Ms, Time } from './ids.ts'
import type { EtcdTiming } from './k3s/etcd.ts'
import type { Request } from './requests/index.ts'
import type { Rotated } from './rotation.ts'
import type { Said } from './said.ts'
import type { StepKind, StepParams } from './steps/index.ts'
import type { StepClass, Touch } from './step.ts'
import type { Role, View, ViewPatch } from './view.ts'
import type { ClusterSpec } from './resources/cluster-spec.ts'

/** `kind@host#` and the canonical JSON of the params: the same situation gives the same key. */
export type ActionKey = string

/** A step of one kind for one host. */
export type ActionOf<K extends StepKind> = {
  readonly key: ActionKey
  readonly kind: K
  readonly host: HostId
  readonly params: StepParams<K>
  readonly class: StepClass
  readonly why: Said
  /** What changes on the servers: actions that belong to one change name the same host. */
  readonly change: HostId | null
}
/** One step for one host that a rule wants next; its kind tells the type of its params. */
export type Action = { readonly [K in StepKind]: ActionOf<K> }[StepKind]

/** A typed answer instead of silence: what is waited for, what ends it, when it gives up. */
export type Wait = {
  readonly key: string
  readonly reason: Said
  readonly on: readonly HostId[]
  readonly endsWhen: Said
  readonly limit: Ms
  /** What the forecast goes on with. */
  readonly assume: ViewPatch
}

/** What the second reader found: `fatal` blocks dispatch, `asks` needs a person, `note` is shown. */
export type Finding = {
  readonly level: 'fatal' | 'asks' | 'note'
  readonly said: Said
  readonly on: readonly HostId[]
}

/** The result of planning once. */
export type Plan = {
  readonly actions: readonly Action[]
  readonly waits: readonly Wait[]
  readonly findings: readonly Finding[]
}

/** An order in flight; an ended one stays open until newer facts of its host arrive. */
export type OpenOrder = {
  readonly key: ActionKey
  readonly host: HostId
  readonly class: StepClass
  readonly change: HostId | null
  readonly endedAt: Time | null
}

/**
 * The part that a host had in its cluster, and when a person said that it is gone for good; `unasked`: no
 * person did, but the policy of the spec.
 */
export type Lost = { readonly role: Role; readonly at: Time; readonly unasked?: true }

/** Every choice made from measurement, frozen at approval. */
export type Settled = {
  readonly incarnation: number
  readonly seed: HostId
  readonly roles: Readonly<Record<HostId, Role>>
  /**
   * Members that the spec no longer means: they leave, and are forgotten when nothing of the cluster is left
   * on them. Absent: none.
   */
  readonly leaving?: readonly HostId[]
  /**
   * Hosts that a person has said to be gone for good, with the part that they had: nobody waits for them, and
   * one that comes back after all gives back what it holds of the cluster. Absent: none.
   */
  readonly lost?: Readonly<Record<HostId, Lost>>
  /**
   * Hosts on which a k3s ran that wasn't Drover's: it is taken over as it runs, and where that has been done
   * they are like any other. Absent: none.
   */
  readonly adopts?: readonly HostId[]
  /** Hosts whose pods a person has said to delete in this run, whatever holds them. Absent: none. */
  readonly forced?: readonly HostId[]
  readonly node: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /**
   * Where others reach the hosts, by an interface that isn't the node's. Absent: the spec has no network for
   * that.
   */
  readonly external?: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /** Host name or address that kubeconfig and SANs use, without scheme and port. */
  readonly apiEndpoint: string
  /** SHA-256 of the binary and of each image archive, per architecture, as far as hosts need them. */
  readonly artifacts: Readonly<Partial<Record<'amd64' | 'arm64', Artifacts>>>
  /**
   * How often the settings have changed that k3s's agents take over from their servers as they start. Absent:
   * never.
   */
  readonly shared?: number
  /** How often its certificates, tokens and keys were changed: each host is brought to that. Absent: never. */
  readonly rotated?: Rotated
  /**
   * What the spec says for `k3s.version`, where that is a word such as `stable` or `v1.36`: the release that
   * was chosen for it stays while it says the same. Absent: a release tag.
   */
  readonly versionWord?: string
  /**
   * Who made the GPU of a host, where the spec asks for that; a host without one has no entry. Absent: of
   * none.
   */
  readonly gpus?: Readonly<Record<HostId, string>>
  /** The timing of etcd; absent where the datastore is SQLite. */
  readonly etcd?: EtcdTiming
  /** Absent where the spec has no firewall. */
  readonly firewall?: SettledFirewall
  readonly why: readonly Said[]
}
/**
 * Who dials in from outside while new rules of a firewall are on trial: a host, the coordinator itself, or
 * the drover command that follows the run.
 */
export type Witness = HostId | 'coordinator' | 'operator'
/**
 * What was chosen for the firewall: of each host the interfaces that are guarded, and who beside the members
 * may bear witness.
 */
export type SettledFirewall = {
  /**
   * `coordinator`: the port that the coordinator listens on where it runs on that very host, else null;
   * `outside`: guarded interfaces on which nobody counts as a node, absent where there are none; `isFlushed`:
   * a firewalld runs there, whose reloads flush the rules of k3s; `vpnPort`: the UDP port of the tunnel that
   * has its node address.
   */
  readonly hosts: Readonly<
    Record<
      HostId,
      {
        readonly guarded: readonly string[]
        readonly coordinator: number | null
        readonly outside?: readonly string[]
        readonly isFlushed?: true
        readonly vpnPort?: number
      }
    >
  >
  readonly witnesses: readonly Witness[]
  /** Where the drover command dials from, where it is the only witness. */
  readonly operator?: string
}
/** Hashes that a cluster's hosts of one architecture install. */
export type Artifacts = {
  readonly binary: string
  readonly images: readonly { readonly name: string; readonly sha256: string }[]
}

/** What became of an action until now: how often it was sent, and what its host said when it failed last. */
export type Tried = { readonly sent: number; readonly said: string | null }

/** All that `planCluster` reads. */
export type PlanInput = {
  readonly now: Time
  readonly spec: ClusterSpec
  readonly settled: Settled
  readonly view: View
  readonly requests: readonly Request[]
  readonly open: readonly OpenOrder[]
  /** Since when each wait (by key) has been waited for. */
  readonly waiting: Readonly<Record<string, Time>>
  /**
   * A run that changes etcd's members is open: they tell how they are four times a second, and their word is
   * old sooner.
   */
  readonly isPaced?: true
  /** Of actions that were sent before; absent: of none. */
  readonly tried?: Readonly<Record<ActionKey, Tried>>
  /** Nodes of former members that the cluster has during a restore; absent: none. */
  readonly staleNodes?: readonly { readonly host: HostId; readonly node: string; readonly role: Role }[]
  /** No run is open: what a run does to a host for a while is taken back. */
  readonly isIdle?: true
  /** A round of a forecast after its first: nothing was measured anew, so that only the rules are asked. */
  readonly isPredicted?: true
}

/** A rule's answer. */
export type RuleResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly waits: readonly Wait[] }
  | { readonly kind: 'act'; readonly actions: readonly Action[]; readonly waits: readonly Wait[] }

/** One entry of the planner's list. `independent`: goes on although an earlier rule is not done. */
export type Rule = {
  readonly independent: boolean
  readonly decide: (input: PlanInput) => RuleResult
}

/** One action of a forecast with what it touches and how many failures the cluster tolerates after it. */
export type Line = {
  readonly action: Action
  readonly touches: readonly Touch[]
  readonly waits: readonly Wait[]
  readonly members: number
  readonly voters: number
  readonly tolerates: number
}
/** One round of planning: a multiset, order inside is free. */
export type Phase = { readonly lines: readonly Line[]; readonly waits: readonly Wait[] }
/** The whole run, predicted: plan, apply the effects, plan again, until quiet. */
export type Forecast = {
  readonly cluster: string
  readonly spec: ClusterSpec
  readonly settled: Settled
  readonly requests: readonly string[]
  readonly phases: readonly Phase[]
  /** `removesLearner`: a learner of our own that is stuck may be taken out again. */
  readonly ifItFails: { readonly retries: number; readonly removesLearner?: true }
  readonly findings: readonly Finding[]
  readonly runnersUp: readonly Said[]
}

/** How often an action was sent and how it ended. */
export type Attempts = { readonly sent: number; readonly done: number; readonly failed: number }
/** Where a run stands. */
export type RunState =
  | { readonly kind: 'running' | 'waiting' }
  /** `left`: agents that were silent, and get what they missed when they are back; absent: none. */
  | { readonly kind: 'done'; readonly left?: readonly HostId[] }
  | { readonly kind: 'asking' | 'failed' | 'paused'; readonly said: Said }
  | { readonly kind: 'cancelled' | 'superseded'; readonly by: string }
/** An approved forecast being carried out. */
export type Run = {
  readonly id: string
  readonly forecast: string
  readonly attempts: Readonly<Record<ActionKey, Attempts>>
  readonly state: RunState
}
