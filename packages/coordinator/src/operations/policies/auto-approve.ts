import { type Plan, formatMessage, type Message } from '@drover/protocol'
import type { ChangeDeps, Context, PlanningDeps } from '../../context/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isDbRestoreUnconfirmed } from '../../state/recovery.ts'
import { policyFailure, type PolicyTask } from '../../state/tasks.ts'
import { approvePlan } from '../plans/approve-plan.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { findUndoneManualChange } from './manual-changes.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'log' | 'emitEvent'>

/** A change that a policy plans and approves without the operator. */
export type AutomaticChange = {
  readonly task: PolicyTask
  /** Recorded as the approver. */
  readonly by: string
  /** The host that the events are about, if there is one. */
  readonly host?: string
  /** The event for an approved change. */
  readonly startedMessage: Message
  /** The event for a change that needs attention. It is recorded once for each reason. */
  readonly blockedMessage?: (why: string) => Message
  /** Creates the plan, or returns the reason why none can be created. */
  readonly plan: () => Promise<StoredPlan | string>
  /** Returns the reason why the operator must review this plan first, or null. */
  readonly precondition?: (plan: Plan) => string | null
}

const approvablePlan = async ({ plan, precondition }: AutomaticChange): Promise<StoredPlan | string> => {
  const result = await plan()
  if (typeof result === 'string') return result
  const fatal = result.forecast.findings.find(({ level }) => level === 'fatal')
  return fatal === undefined ? (precondition?.(result.forecast) ?? result) : formatMessage(fatal.said)
}

/**
 * Plans a change and approves it automatically. Throws the reason if it can't, so that the task runner backs
 * off.
 */
export const planAndAutoApprove = async (
  context: Deps,
  { name }: ClusterRow,
  change: AutomaticChange,
): Promise<void> => {
  const subject = { cluster: name, ...(change.host === undefined ? {} : { host: change.host }) }
  const planned = await approvablePlan(change)
  const result =
    typeof planned === 'string'
      ? planned
      : (findUndoneManualChange(context.state, planned.forecast) ?? planned)
  if (typeof result === 'string') {
    if (change.blockedMessage !== undefined && result !== policyFailure(context.state, change.task, name))
      await context.emitEvent({ ...subject, at: context.now(), said: change.blockedMessage(result) })
    throw new Error(result)
  }
  const check = (): void => {
    // Check again, because a database restore may have been detected while the plan was being created.
    if (isDbRestoreUnconfirmed(context.state))
      throw new Error(
        "the coordinator's database is from a backup: check it, then run drover recovery confirm",
      )
  }
  const run = await approvePlan(context, { row: result.row, hash: result.row.hash, by: change.by, check })
  await context.emitEvent({ ...subject, at: context.now(), run: run.id, said: change.startedMessage })
}
