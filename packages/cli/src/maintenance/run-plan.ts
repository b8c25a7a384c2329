import type { PlanResponse } from '@drover/protocol'
import { type ApprovalOptions, executePlan, showPlan, throwOnPlanErrors } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { findingLines } from '../render/runs/findings.ts'
import { hasFatalFinding } from '../render/runs/plan-notes.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { isYes } from '../input/confirm.ts'

export type MaintenanceFlags = ApprovalOptions & { readonly dryRun?: boolean }

/** Shows a plan and, unless it is a dry run, has it approved. `nothing` explains a plan without steps. */
export const runMaintenancePlan = async (
  io: Io,
  plan: PlanResponse,
  { nothing, ...flags }: MaintenanceFlags & { readonly nothing: string },
): Promise<void> => {
  if (hasFatalFinding(plan) || plan.phases.every(({ lines }) => lines.length === 0)) {
    const lines = [...findingLines(plan.findings), ...(hasFatalFinding(plan) ? [] : [nothing])]
    printResult(io, { plan, run: null })
    io.out(sanitizeLines(lines))
    return throwOnPlanErrors(plan)
  }
  return flags.dryRun === true ? showPlan(io, plan, flags) : executePlan(io, plan, flags)
}

/** Asks before a reboot that has no plan to approve. Throws unless the user agrees. */
export const confirmReboot = async (io: Io, question: string, { yes }: ApprovalOptions): Promise<void> => {
  if (yes === true) return
  if (!isYes(await io.ask(`\n${question} [y/N] `)))
    throw new CliError(3, 'nothing was rebooted', { remedy: 'To reboot without this question, add --yes.' })
}
