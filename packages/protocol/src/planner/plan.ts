import type { RaftPosition } from '../base/raft-position.ts'
import type { HostId, Ms, Role, Time } from '../base/ids.ts'
import type { EtcdTiming } from '../k3s/etcd.ts'
import type { Request, RequestParams } from '../requests/index.ts'
import type { RotationCounts } from '../k3s/rotation.ts'
import type { Message } from '../message.ts'
import type { StepKind, StepParams } from '../steps/index.ts'
import type { HostChange, StepClass } from '../steps/define-step.ts'
import type { ClusterViewPatch, View } from '../facts/view.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import type { ResolvedFirewall } from './resolved-firewall.ts'
import type { TemplateRef } from './template-ref.ts'
import type { RunWorkloads } from './workloads.ts'
import type { PlanDiffs } from '../resources/plan.ts'

/**
 * Identifies a planned step as `kind@host#` plus the canonical JSON of its params, so replanning the same
 * situation gives the same key.
 */
export type ActionKey = string

/** Matches the steps of one kind whose params have the given values. */
type StepPattern = {
  readonly kind: StepKind
  readonly params?: Readonly<Record<string, string | number | boolean>>
}

/**
 * Why a step may run although the approved plan doesn't list it. The reason is checked against the step
 * before the step is sent.
 */
type Authority =
  /**
   * The step serves a user's one-time request. Without an approved plan, only steps that disrupt nothing are
   * allowed.
   */
  | { readonly kind: 'request' }
  /** The step removes the cluster from a host that was declared permanently lost. */
  | { readonly kind: 'cleanup' }
  /** The step undoes a temporary change that an earlier plan made to a host, even long afterwards. */
  | { readonly kind: 'undo' }
  /** The step reapplies a setting of the approved spec, in case a user or a snapshot restore has changed it. */
  | { readonly kind: 'spec' }
  /** The step gives a claim the outcome that an approved recovery has named. */
  | { readonly kind: 'recovery' }
  /** The step removes a stuck etcd learner, if the plan's failure policy allows that. */
  | { readonly kind: 'compensation' }
  /**
   * The step is a follow-up to an approved step that matches a pattern in `after`. The plan couldn't list it
   * because its params weren't known yet.
   */
  | { readonly kind: 'follow-up'; readonly after: readonly StepPattern[] }

/** A step of one kind for one host. */
export type ActionOfKind<K extends StepKind> = {
  readonly key: ActionKey
  readonly kind: K
  readonly host: HostId
  readonly params: StepParams<K>
  readonly class: StepClass
  readonly why: Message
  /**
   * Groups the steps that make up one change to the cluster's servers: all of them have the same host id
   * here.
   */
  readonly change: HostId | null
  /**
   * Why the step may run although the approved plan doesn't list it. Omitted if the step needs approval, and
   * in the steps stored in a plan.
   */
  readonly authority?: Authority
}
/** A step that the planner wants to run next on one host. `kind` determines the type of `params`. */
export type Action = { readonly [K in StepKind]: ActionOfKind<K> }[StepKind]

/** What the planner is waiting for. Code must branch on this kind, never on the wait's key or message. */
type WaitKind =
  | 'api'
  | 'ca'
  | 'claim'
  | 'claim-outcomes'
  | 'clone'
  | 'cni'
  | 'etcd-vote'
  | 'finding'
  | 'firewall-probe'
  | 'firewall-probe-failed'
  | 'firewall-trial-hosts'
  | 'firewall-unreadable'
  | 'lost-quorum'
  | 'manifest'
  | 'node-ready'
  | 'node-registered'
  | 'offline'
  | 'old-member'
  | 'order'
  | 'order-offline'
  | 'os-update-offline'
  | 'pods'
  | 'prerequisites'
  | 'quorum'
  | 'reboot'
  | 'reboot-offline'
  | 'rebooted'
  | 'recheck'
  | 'removal-offline'
  | 'restored-workloads'
  | 'server-restart'
  | 'shutdown'
  | 'skipped-agent'
  | 'moved-member'
  | 'node-address'
  | 'stale-facts'
  | 'upgraded'
  | 'vip'
  | 'volumes'
  | 'window'
  | 'workloads'
  | 'workloads-before'
  | 'workloads-shared'
  | 'workloads-elsewhere'
  | 'volumes-before'

/** Explains why the planner can't act yet: what it is waiting for, what ends the wait, and when it times out. */
export type Wait = {
  readonly kind: WaitKind
  /** Identifies the same wait from one planner pass to the next. Its start time is stored under this key. */
  readonly key: string
  readonly reason: Message
  readonly on: readonly HostId[]
  readonly endsWhen: Message
  readonly limit: Ms
  /** The state changes to assume once the wait has ended, so that a plan can predict the steps that follow. */
  readonly assume: ClusterViewPatch
}

/**
 * A problem found by preflight or invariant checks. `fatal` stops steps from being sent to hosts, `asks`
 * needs the operator's attention, and `note` is informational.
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

/**
 * A step that has been sent to a host and is still in flight. A finished step stays in flight until its host
 * reports its state again.
 */
export type InFlightOrder = {
  readonly key: ActionKey
  readonly host: HostId
  readonly class: StepClass
  readonly change: HostId | null
  readonly endedAt: Time | null
} & OrderedStep

/**
 * The kind and params of a step in flight. The params are partial because a host's scheduled jobs are
 * recorded without them.
 */
type OrderedStep = {
  readonly [K in StepKind]: { readonly kind: K; readonly params: Partial<StepParams<K>> }
}[StepKind]

/**
 * A permanently lost host's former role, and when it was declared lost. `unasked` means that this happened
 * automatically, under the spec's policy.
 */
export type LostHost = {
  readonly role: Role
  readonly at: Time
  readonly unasked?: true
  /** If it returns, k3s is uninstalled without its volumes. */
  readonly keepsVolumes?: true
  /**
   * Set for a host that a restore has replaced. It is a free host, and its data may be newer than the backup,
   * so if it returns, k3s and its pods are only stopped.
   */
  readonly onlyStops?: true
}

/** How the cluster knows a host. Optional fields are omitted when they don't apply. */
type ResolvedNode = {
  /** The node address, which etcd and joining hosts use. */
  readonly ip: string
  /** The interface that has `ip`. */
  readonly iface: string
  /** The node address of the other IP family. */
  readonly secondIp?: string
  /** The interface for pod traffic, if it isn't `iface`. */
  readonly flannelIface?: string
  /** The host's own `node-external-ip`, which need not be on any interface. */
  readonly externalIps?: readonly string[]
  /** Set for an agent that can't reach the servers' node addresses, and uses their external ones. */
  readonly remote?: true
  /** The name of the host's Node, if it isn't the host's name. */
  readonly name?: string
}

/** The choices for a chart that a new release of Drover must not change without a user's approval. */
export type ResolvedChart = {
  /** Omitted for a chart archive of unknown version. */
  readonly version?: string
  /** The revision of the built-in add-ons' files that was approved. */
  readonly revision: number
  /**
   * Set if Drover before 0.7.0 installed the add-on and the add-on hasn't changed since. The add-on's
   * manifest file then keeps the old format.
   */
  readonly isLegacy?: true
  /** Set once the version has changed. */
  readonly isUpgraded?: true
  /**
   * Lets Helm overwrite fields that were changed by hand. The flag is added only when an add-on is new or
   * changed, so that adding the flag never causes a Helm run by itself.
   */
  readonly forcesConflicts?: true
}

/** All choices that Drover derived from host measurements. They are frozen when the plan is approved. */
export type ResolvedConfig = {
  readonly incarnation: number
  readonly seed: HostId
  readonly roles: Readonly<Record<HostId, Role>>
  /**
   * Hosts that the spec no longer selects and that are being removed from the cluster. A host is dropped from
   * this list once nothing of the cluster remains on it. Omitted when empty.
   */
  readonly leaving?: readonly HostId[]
  /**
   * Hosts that leave the cluster and rejoin it in `role`. `at` is when the change was planned. Until a host
   * has left, `roles` holds its old role; this field is omitted when empty.
   */
  readonly roleChanges?: Readonly<Record<HostId, { readonly role: Role; readonly at: Time }>>
  /**
   * Hosts declared permanently lost, with their former roles. Drover doesn't wait for these hosts, and
   * removes the cluster from any host that returns. Omitted when empty.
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
  /**
   * Set in the plan that moves a whole etcd cluster to new addresses. `servers` are a majority of the etcd
   * members. `log` is the end of the newest raft log among those servers, which is the first server's log.
   */
  readonly move?: { readonly servers: readonly HostId[]; readonly log: RaftPosition }
  /**
   * The values in the spec that Drover has replaced because hosts moved. A spec that still has the old value
   * gets the new one. Omitted when empty.
   */
  readonly renumbered?: readonly {
    readonly path: readonly string[]
    readonly from: string | readonly string[]
    readonly to: string | readonly string[]
  }[]
  /** Set if k3s runs at the address of the fallback link. `node` still has the host's own address. */
  readonly standalone?: true
  readonly node: Readonly<Record<HostId, ResolvedNode>>
  /**
   * Each host's external address, on an interface other than the node's. Omitted if the spec has no external
   * network.
   */
  readonly external?: Readonly<Record<HostId, { readonly ip: string; readonly iface: string }>>
  /** Host name or address that kubeconfig and SANs use, without scheme and port. */
  readonly apiEndpoint: string
  /** The SHA-256 of the k3s binary and of each image archive, for each architecture in use. */
  readonly artifacts: Readonly<Partial<Record<'amd64' | 'arm64', K3sArtifactHashes>>>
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
  /** The revision of each named secret that the spec uses. Omitted when empty. */
  readonly secrets?: Readonly<Record<string, number>>
  /**
   * The spec's `k3s.version` if it is a channel such as `stable` or `v1.36`. The chosen release stays pinned
   * until this value changes. Omitted for an exact release tag.
   */
  readonly versionWord?: string
  /** Set if a template has created the cluster. */
  readonly template?: TemplateRef
  /** The GPU vendor of each host that has a GPU, if the spec asks for GPU support. Omitted when empty. */
  readonly gpus?: Readonly<Record<HostId, string>>
  /** Set if Longhorn's pods outlast the others in a poweroff. */
  readonly storageStopsLast?: true
  /** Omitted without `reserveMemory`. */
  readonly memoryReserves?: Readonly<Record<HostId, MemoryReserve>>
  /** How each add-on's chart is installed. Omitted if there is none, and by releases before 0.7.0. */
  readonly charts?: Readonly<Record<string, ResolvedChart>>
  /**
   * Manifest files that stay as the servers have them, because an automatic run had no approval to change
   * them. The next spec that a person applies ends that. Omitted when empty.
   */
  readonly keptManifests?: readonly string[]
  /** etcd's heartbeat and election timing. Omitted for SQLite. */
  readonly etcd?: EtcdTiming
  /** Omitted if the spec has no firewall. */
  readonly firewall?: ResolvedFirewall
  readonly why: readonly Message[]
}
/** The hashes of the k3s binary and image archives for one architecture. */
export type K3sArtifactHashes = {
  readonly binary: string
  readonly images: readonly { readonly name: string; readonly sha256: string }[]
}

/** How many times a step was sent to its host, and the host's error message from the last failure. */
export type ActionHistory = { readonly sent: number; readonly said: string | null }

/** The complete input for one pass of the planner (`planRound`). */
export type PlannerInput = {
  readonly now: Time
  readonly spec: ClusterSpec
  readonly resolved: ResolvedConfig
  readonly view: View
  readonly requests: readonly Request[]
  readonly open: readonly InFlightOrder[]
  /** When each wait started, by wait key. */
  readonly waiting: Readonly<Record<string, Time>>
  /**
   * Set if the servers were just asked for reports, because etcd's membership is about to change. Their etcd
   * status then counts as stale sooner.
   */
  readonly isPaced?: true
  /** Set only during a run. */
  readonly workloads?: RunWorkloads
  /** The history of actions that were already sent. Omitted when empty. */
  readonly tried?: Readonly<Record<ActionKey, ActionHistory>>
  /** Node objects of former members that exist in the cluster during a restore. Omitted when empty. */
  readonly staleNodes?: readonly { readonly host: HostId; readonly node: string; readonly role: Role }[]
  /**
   * Set when no approved plan is being executed. The planner then undoes any temporary changes that earlier
   * plans left on hosts.
   */
  readonly isIdle?: true
  /** Set while a volume with backups has lost its host. Pods can't be expected to run until it is restored. */
  readonly awaitsVolumeRestore?: true
  /** Set once a host has booted that a shutdown had powered off. */
  readonly isPowerBack?: true
  /**
   * Set on the simulated passes that build a plan, after the first one. They skip the preflight checks,
   * because host measurements haven't changed.
   */
  readonly isPredicted?: true
}

export type RuleResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly waits: readonly Wait[] }
  | { readonly kind: 'act'; readonly actions: readonly Action[]; readonly waits: readonly Wait[] }

/**
 * A planner rule: the part of the planner that handles one concern, such as joining servers. An `independent`
 * rule runs even while an earlier rule still has work to do.
 */
export type Rule = {
  readonly independent: boolean
  readonly decide: (input: PlannerInput) => RuleResult
}

/** A wait as listed in a plan. It has no `kind`, because it is only displayed. */
type PlannedWait = Omit<Wait, 'kind'>

/**
 * One action in a plan, with what it changes on the host and how many server failures the cluster tolerates
 * afterwards.
 */
export type PlannedAction = {
  readonly action: Action
  /** `diff` is an index into the plan's `diffs.files`. */
  readonly touches: readonly (HostChange & { readonly diff?: number })[]
  readonly waits: readonly PlannedWait[]
  readonly members: number
  readonly voters: number
  readonly tolerates: number
}
/**
 * The steps and waits that one pass of the planner adds to a plan. Their order within the phase has no
 * meaning.
 */
export type PlanPhase = { readonly lines: readonly PlannedAction[]; readonly waits: readonly PlannedWait[] }
/**
 * All the steps that would bring a cluster to its spec. It is built by running the planner repeatedly,
 * applying each step's predicted effect, until nothing is left to do.
 */
export type Plan = {
  readonly cluster: string
  readonly spec: ClusterSpec
  readonly resolved: ResolvedConfig
  readonly requests: readonly string[]
  readonly phases: readonly PlanPhase[]
  /**
   * What to do if a step fails. `removesLearner` lets Drover remove an etcd learner that this plan added, if
   * the learner gets stuck.
   */
  readonly ifItFails: { readonly retries: number; readonly removesLearner?: true }
  readonly findings: readonly Finding[]
  readonly runnersUp: readonly Message[]
  /** For display only. Omitted in plans that were stored before 0.4.0. */
  readonly diffs?: PlanDiffs
  /** The changes to the spec that only an admin may approve, as a list for people. Omitted if there are none. */
  readonly adminOnly?: string
  /** Set in the plan of a recovery. Its approval stores this as a request. */
  readonly recovery?: RequestParams<'recover'>
}

/**
 * What a host keeps from its pods in each role, and the available memory below which its kubelet evicts pods,
 * all in MiB. The reserves are 0 if the user has set one.
 */
export type MemoryReserve = { readonly server: number; readonly agent: number; readonly eviction: number }
