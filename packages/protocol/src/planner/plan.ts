import type { HostId, Ms, Role, Time } from '../base/ids.ts'
import type { Request, RequestParams } from '../requests/index.ts'
import type { Message } from '../message.ts'
import type { StepKind, StepParams } from '../steps/index.ts'
import type { HostChange, StepClass } from '../steps/define-step.ts'
import type { ClusterViewPatch, View } from '../facts/view.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import type { RunWorkloads } from './workloads.ts'
import type { PlanDiffs } from '../resources/plan.ts'
import type { ResolvedConfig } from './resolved-config.ts'
import type { Effect } from '../resources/effect.ts'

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
  | 'evacuation'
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

/** How many times a step was sent to its host, and the host's error message from the last failure. */
export type ActionHistory = { readonly sent: number; readonly said: string | null }

/** What the coordinator has last found out about the claims on the hosts that leave. */
export type EvacuationCheck = {
  readonly at: Time
  /** The hosts that haven't been drained since, while no volume has moved either. */
  readonly unchanged: readonly HostId[]
  /** Null if no data is left on the hosts, its new copies are there, and the moved workloads run. */
  readonly obstacle: {
    readonly kind: 'stuck' | 'unready' | 'unread' | 'unseen'
    readonly reason: Message
  } | null
}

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
  /** Set while upkeep is planned against the record. k3s is changed only on these hosts. */
  readonly upkeepHosts?: ReadonlySet<HostId>
  /** The actions that the run has sent. Set only during a run. */
  readonly runActions?: readonly ActionKey[]
  /** Set only during a run. */
  readonly workloads?: RunWorkloads
  /** Set only during a run that removes hosts. */
  readonly evacuating?: { readonly run: string; readonly check: EvacuationCheck | null }
  /** Set while the cluster is to be deleted: the claims that go with it, and whether those are all. */
  readonly claimsAtRisk?: { readonly names: readonly string[]; readonly isComplete: boolean } | undefined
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
  /** What it changes or loses, which is all that its approval allows. Omitted before 0.42.0. */
  readonly effects?: readonly Effect[]
  /** For display only. Omitted in plans that were stored before 0.4.0. */
  readonly diffs?: PlanDiffs
  /** The changes to the spec that only an admin may approve, as a list for people. Omitted if there are none. */
  readonly adminOnly?: string
  /** Set in the plan of a recovery. Its approval stores this as a request. */
  readonly recovery?: RequestParams<'recover'>
}
