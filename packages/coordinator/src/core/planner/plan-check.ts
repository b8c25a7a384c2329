import type { ClusterSpec, Finding, HostId, Plan, PlannerInput, ResolvedConfig } from '@drover/protocol'
import type { InspectionParams, InspectionReport, InspectionTopic } from '@drover/protocol/inspections'

type Config = { readonly spec: ClusterSpec; readonly resolved: ResolvedConfig }

/** What is about to be planned for an existing cluster. `resolved` is a preview. */
export type PlanIntent = Config & {
  readonly kind: 'spec' | 'reboot' | 'drain'
  /** The hosts to reboot or drain, if not all. */
  readonly hosts?: readonly HostId[] | undefined
  /** The plan is a preview, or a rollout's estimate for a cluster that may be offline until its turn. */
  readonly isPlannedAgain?: boolean | undefined
  /** What was approved last. */
  readonly approved: Config
  /** The cluster's members as they are now. */
  readonly view: PlannerInput['view']
}

/** Findings for a plan that need a report about the live cluster. */
export type PlanCheck<T extends InspectionTopic> = {
  readonly topic: T
  /** Completes "… of home couldn't be checked". */
  readonly what: string
  /** `all` is for what differs between servers, such as their metrics. */
  readonly servers: 'one' | 'all'
  /** Set if the check prevents a loss, so that no answer is more than a note. */
  readonly ifUnanswered?: (params: InspectionParams<T>) => Finding['level']
  /** Returns null if the plan doesn't need the check. */
  readonly params: (intent: PlanIntent) => InspectionParams<T> | null
  /** Gets the reports of the servers that have answered, and isn't called if none has. */
  readonly findings: (
    reports: readonly { readonly server: HostId; readonly report: InspectionReport<T> }[],
    planned: { readonly plan: Plan; readonly input: PlannerInput; readonly intent: PlanIntent },
  ) => readonly Finding[]
}

/** Returns the findings to add to a finished plan. */
export type PlanReview = (plan: Plan, input: PlannerInput) => readonly Finding[]
