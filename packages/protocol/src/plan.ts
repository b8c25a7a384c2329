import type { HostId, Ms, Time } from './ids.ts'
import type { EtcdTiming } from './k3s/etcd.ts'
import type { Request } from './requests/index.ts'
import type { RotationCounts } from './rotation.ts'
import type { Message } from './message.ts'
import type { StepKind, StepParams } from './steps/index.ts'
import type { StepClass, HostChange } from './step.ts'
import type { Role, View, ViewPatch } from './view.ts'
import type { ClusterSpec } from './resources/cluster-spec.ts'

/**
 * Identifies an action as `kind@host#` plus the canonical JSON of its params, so replanning the same
 * situation gives the same key.
 */
export type ActionKey = string

/** Matches the steps of one kind whose params have the given values. */
type StepPattern = { readonly kind: StepKind; readonly params?: Readonly<Record<string, string | number>> }

/** What permits an action that the approved plan doesn't list. The approval gate checks each kind's limits. */
type Authority =
  /** It serves a user's request. Without a plan, this covers only steps that disrupt nothing. */
  | { readonly kind: 'request' }
  /** It removes the cluster from a host that was declared permanently lost. */
  | { readonly kind: 'cleanup' }
  /** It undoes a run's temporary change to a host, even long after the run. */
  | { readonly kind: 'undo' }
  /** It restores what the approved spec states, which a user or a restore may have changed since. */
  | { readonly kind: 'spec' }
  /** It removes a stuck etcd learner, if the plan's failure policy allows that. */
  | { readonly kind: 'compensation' }
  /** It completes an approved step that matches one of `after`. Its params weren't known in advance. */
  | { readonly kind: 'follow-up'; readonly after: readonly StepPattern[] }

/** A step of one kind for one host. */
export type ActionOf<K extends StepKind> = {
  readonly key: ActionKey
  readonly kind: K
  readonly host: HostId
  readonly params: StepParams<K>
  readonly class: StepClass
  readonly why: Message
  /** Groups the actions that form one change to the servers: they all name the same host here. */
  readonly change: HostId | null
  /** Omitted if only the approved plan can permit the action, and in the lines of a plan. */
  readonly authority?: Authority
}
/** A step that a rule wants to run next on one host. `kind` determines the type of `params`. */
export type Action = { readonly [K in StepKind]: ActionOf<K> }[StepKind]

/** What a wait is for. Code decides by this, never by a wait's key or message. */
type WaitKind =
  | 'api'
  | 'ca'
  | 'claim'
  | 'clone'
  | 'etcd-vote'
  | 'finding'
  | 'firewall-probe'
  | 'firewall-probe-failed'
  | 'firewall-unreadable'
  | 'lost-quorum'
  | 'manifest'
  | 'node-ready'
  | 'node-registered'
  | 'offline'
  | 'old-member'
  | 'order'
  | 'order-offline'
  | 'pods'
  | 'prerequisites'
  | 'quorum'
  | 'removal-offline'
  | 'server-restart'
  | 'skipped-agent'
  | 'stale-facts'
  | 'upgraded'
  | 'vip'
  | 'window'

/** Explains why a rule can't act yet: what it is waiting for, what ends the wait, and when it times out. */
export type Wait = {
  readonly kind: WaitKind
  /** Identifies the wait across rounds. Its start time is stored under this key. */
  readonly key: string
  readonly reason: Message
  readonly on: readonly HostId[]
  readonly endsWhen: Message
  readonly limit: Ms
  /** The state that a plan assumes once the wait has ended. */
  readonly assume: ViewPatch
}

/**
 * A problem found by preflight or invariant checks. `fatal` blocks dispatch, `asks` needs the operator's
 * attention, and `note` is informational.
 */
export type Finding = {
  readonly level: 'fatal' | 'asks' | 'note'
  readonly said: Message
  readonly on: readonly HostId[]
}

/** The result of running the planner once. */
export type Round = {
  readonly actions: readonly Action[]
  readonly waits: readonly Wait[]
  readonly findings: readonly Finding[]
}

/** An order in flight. A finished order still counts as open until its host reports newer facts. */
export type OpenOrder = {
  readonly key: ActionKey
  readonly host: HostId
  readonly class: StepClass
  readonly change: HostId | null
  readonly endedAt: Time | null
} & OrderedStep

/** An order's step. A host's scheduled jobs are recorded without params. */
type OrderedStep = {
  readonly [K in StepKind]: { readonly kind: K; readonly params: Partial<StepParams<K>> }
}[StepKind]

/**
 * A permanently lost host's former role, and when it was declared lost. `unasked` means that the spec's
 * policy declared it, not the operator.
 */
export type LostHost = { readonly role: Role; readonly at: Time; readonly unasked?: true }

/** All choices that Drover derived from host measurements. They are frozen when the plan is approved. */
export type ResolvedConfig = {
  readonly incarnation: number
  readonly seed: HostId
  readonly roles: Readonly<Record<HostId, Role>>
  /**
   * Members that the spec no longer selects. They are removed, and dropped from this list once nothing of the
   * cluster remains on them. Omitted when empty.
   */
  readonly leaving?: readonly HostId[]
  /**
   * Hosts declared permanently lost, with their former roles. Runs don't wait for them, and if one returns,
   * the cluster is removed from it. Omitted when empty.
   */
  readonly lost?: Readonly<Record<HostId, LostHost>>
  /**
   * Hosts whose existing k3s is adopted while it runs. After adoption they are treated like any other host.
   * Omitted when empty.
   */
  readonly adopts?: readonly HostId[]
  /**
   * Hosts that the operator chose to force-drain in this run, deleting pods that can't be evicted. Omitted
   * when empty.
   */
  readonly forced?: readonly HostId[]
  readonly node: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /**
   * Each host's external address, on an interface other than the node's. Omitted if the spec has no external
   * network.
   */
  readonly external?: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /** Host name or address that kubeconfig and SANs use, without scheme and port. */
  readonly apiEndpoint: string
  /** The SHA-256 of the k3s binary and of each image archive, for each architecture in use. */
  readonly artifacts: Readonly<Partial<Record<'amd64' | 'arm64', Artifacts>>>
  /**
   * Counts changes to the settings that k3s agents inherit from their servers at startup. Omitted if they
   * never changed.
   */
  readonly shared?: number
  /**
   * How many times each kind of credential was rotated. Every host is brought up to these counts. Omitted if
   * nothing was rotated.
   */
  readonly rotated?: RotationCounts
  /**
   * The spec's `k3s.version` if it is a channel such as `stable` or `v1.36`. The chosen release stays pinned
   * until this value changes. Omitted for an exact release tag.
   */
  readonly versionWord?: string
  /** The GPU vendor of each host that has a GPU, if the spec asks for GPU support. Omitted when empty. */
  readonly gpus?: Readonly<Record<HostId, string>>
  /** etcd's heartbeat and election timing. Omitted for SQLite. */
  readonly etcd?: EtcdTiming
  /** Omitted if the spec has no firewall. */
  readonly firewall?: ResolvedFirewall
  readonly why: readonly Message[]
}
/**
 * The party that connects from outside to verify new firewall rules during a trial: a host, the coordinator,
 * or the CLI that follows the run.
 */
export type Prober = HostId | 'coordinator' | 'operator'
/**
 * The resolved firewall settings: the guarded interfaces of each host, and the probers available besides
 * cluster members.
 */
export type ResolvedFirewall = {
  /**
   * `coordinator` is the coordinator's port if it runs on this host, else null. `outside` lists guarded
   * interfaces on which no source is trusted as a node. `isFlushed` means that firewalld is running, whose
   * reloads flush the rules of k3s. `vpnPort` is the UDP port of the tunnel that carries the node address.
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
  readonly witnesses: readonly Prober[]
  /** The address that the CLI connects from, if the CLI is the only prober. */
  readonly operator?: string
}
/** The hashes of the k3s binary and image archives for one architecture. */
export type Artifacts = {
  readonly binary: string
  readonly images: readonly { readonly name: string; readonly sha256: string }[]
}

/** How many times an action was sent, and the host's error message from its last failure. */
export type ActionHistory = { readonly sent: number; readonly said: string | null }

/** Everything that `planRound` reads. */
export type PlannerInput = {
  readonly now: Time
  readonly spec: ClusterSpec
  readonly settled: ResolvedConfig
  readonly view: View
  readonly requests: readonly Request[]
  readonly open: readonly OpenOrder[]
  /** When each wait started, by wait key. */
  readonly waiting: Readonly<Record<string, Time>>
  /**
   * Set while a run changes etcd membership. Members then report four times a second, and their reports go
   * stale sooner.
   */
  readonly isPaced?: true
  /** The history of actions that were already sent. Omitted when empty. */
  readonly tried?: Readonly<Record<ActionKey, ActionHistory>>
  /** Node objects of former members that exist in the cluster during a restore. Omitted when empty. */
  readonly staleNodes?: readonly { readonly host: HostId; readonly node: string; readonly role: Role }[]
  /** Set when no run is active, so that rules undo the temporary changes that runs make to hosts. */
  readonly isIdle?: true
  /**
   * Set for every simulated round of a plan after the first. No measurements have changed, so only the rules
   * are evaluated.
   */
  readonly isPredicted?: true
}

export type RuleResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly waits: readonly Wait[] }
  | { readonly kind: 'act'; readonly actions: readonly Action[]; readonly waits: readonly Wait[] }

/** A planner rule. An `independent` rule runs even when an earlier rule is not done. */
export type Rule = {
  readonly independent: boolean
  readonly decide: (input: PlannerInput) => RuleResult
}

/** A wait in a plan, where it is only displayed. */
type PlannedWait = Omit<Wait, 'kind'>

/**
 * One action in a plan, with what it changes on the host and how many server failures the cluster tolerates
 * afterwards.
 */
export type PlannedAction = {
  readonly action: Action
  readonly touches: readonly HostChange[]
  readonly waits: readonly PlannedWait[]
  readonly members: number
  readonly voters: number
  readonly tolerates: number
}
/** The actions and waits of one planning round. Their order within the phase has no meaning. */
export type PlanPhase = { readonly lines: readonly PlannedAction[]; readonly waits: readonly PlannedWait[] }
/**
 * A prediction of a complete run, built by repeatedly planning a round and applying its effects until nothing
 * is left to do.
 */
export type Plan = {
  readonly cluster: string
  readonly spec: ClusterSpec
  readonly settled: ResolvedConfig
  readonly requests: readonly string[]
  readonly phases: readonly PlanPhase[]
  /**
   * The failure policy. `removesLearner` lets the run remove an etcd learner that it added if the learner
   * gets stuck.
   */
  readonly ifItFails: { readonly retries: number; readonly removesLearner?: true }
  readonly findings: readonly Finding[]
  readonly runnersUp: readonly Message[]
}

/** How many times an action was sent, succeeded and failed. */
export type AttemptCounts = { readonly sent: number; readonly done: number; readonly failed: number }
export type RunState =
  | { readonly kind: 'running' | 'waiting' }
  /** `left` lists the agents that were unreachable. They catch up when they reconnect. Omitted when empty. */
  | { readonly kind: 'done'; readonly left?: readonly HostId[] }
  | { readonly kind: 'asking' | 'failed'; readonly said: Message }
  /** `cause` is omitted if a user paused the run. */
  | { readonly kind: 'paused'; readonly said: Message; readonly cause?: 'database-restore' }
  | { readonly kind: 'cancelled' | 'superseded'; readonly by: string }
/** The execution of an approved plan. */
export type Run = {
  readonly id: string
  readonly forecast: string
  readonly attempts: Readonly<Record<ActionKey, AttemptCounts>>
  readonly state: RunState
}
