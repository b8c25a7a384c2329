import type { ForecastShown } from '@drover/protocol'
import { approveForecast } from './approve-forecast.ts'
import { CliError } from './cli-error.ts'
import { follow } from './follow.ts'
import type { Io } from './io.ts'
import { type PlanDetail, showPlan } from './show-plan.ts'

/**
 * Options for approving a plan. `yes` skips the prompt. `wait` follows the run to its end even without a
 * terminal.
 */
export type Approving = PlanDetail & { readonly yes?: boolean; readonly wait?: boolean }

/** The `--yes` and `--wait` flags, shared by all commands that approve a plan. */
export const [YES, WAIT] = [
  ['--yes', 'approve without asking'],
  ['--wait', 'follow the run until it ends (the default on a terminal)'],
] as const

/** Throws if the plan has a fatal finding. */
export const refuseFatal = (forecast: ForecastShown): void => {
  if (forecast.findings.some((finding) => finding.level === 'fatal'))
    throw new CliError(3, 'the plan has errors; nothing was changed', {
      remedy: 'Fix them, then plan again.',
    })
}

/**
 * Prints a plan, prompts for approval and follows the resulting run. A plan with no changes is only printed.
 */
export const carryOut = async (io: Io, forecast: ForecastShown, options: Approving): Promise<void> => {
  showPlan(io, forecast, options)
  refuseFatal(forecast)
  if (forecast.quiet) return
  if (options.yes !== true && !(await agreed(io))) {
    throw new CliError(3, `plan ${forecast.id} is waiting for approval`, {
      remedy: `Approve it with: drover approve ${forecast.id}`,
    })
  }
  const run = await approveForecast(io, forecast)
  if (options.wait === true || io.isTerminal) await follow(io, run.id, forecast)
}

const agreed = async (io: Io): Promise<boolean> =>
  ['y', 'yes'].includes(((await io.ask('\nApprove this plan? [y/N] ')) ?? '').trim().toLowerCase())
