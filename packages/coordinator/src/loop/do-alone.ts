import { type Forecast, render, type Said } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { isHeldAfterRestore } from '../world/recovery.ts'
import { policyFailure, type PolicyTask } from '../world/tasks.ts'
import { approve } from './approve.ts'
import type { StoredForecast } from './make-forecast.ts'

/** A change that a policy plans and approves without the operator. */
export type AutomaticChange = {
  readonly task: PolicyTask
  /** Recorded as the approver. */
  readonly by: string
  /** The host that the events are about, if there is one. */
  readonly host?: string
  /** The event for an approved change. */
  readonly begun: Said
  /** The event for a change that needs attention. It is recorded once for each reason. */
  readonly blocked?: (why: string) => Said
  /** Creates the plan, or returns the reason why none can be created. */
  readonly plan: () => Promise<StoredForecast | string>
  /** Returns the reason why the operator must review this plan first, or null. */
  readonly against?: (forecast: Forecast) => string | null
}

const approvablePlan = async ({ plan, against }: AutomaticChange): Promise<StoredForecast | string> => {
  const made = await plan()
  if (typeof made === 'string') return made
  const fatal = made.forecast.findings.find(({ level }) => level === 'fatal')
  return fatal === undefined ? (against?.(made.forecast) ?? made) : render(fatal.said)
}

/**
 * Plans a change and approves it automatically. Throws the reason if it can't, so that the task runner backs
 * off.
 */
export const doAlone = async (
  context: Context,
  { name }: ClusterRow,
  change: AutomaticChange,
): Promise<void> => {
  const subject = { cluster: name, ...(change.host === undefined ? {} : { host: change.host }) }
  const made = await approvablePlan(change)
  if (typeof made === 'string') {
    if (change.blocked !== undefined && made !== policyFailure(context.world, change.task, name))
      await context.tell({ ...subject, at: context.now(), said: change.blocked(made) })
    throw new Error(made)
  }
  const check = (): void => {
    // A restore hold may have begun while the plan was being created.
    if (isHeldAfterRestore(context.world))
      throw new Error(
        "the coordinator's database is from a backup: check it, then run drover recovery confirm",
      )
  }
  const run = await approve(context, { row: made.row, hash: made.row.hash, by: change.by, check })
  await context.tell({ ...subject, at: context.now(), run: run.id, said: change.begun })
}
