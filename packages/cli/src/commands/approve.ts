import { fetchReviewedPlan, PLAN_SOURCE_OPTION } from '../actions/fetch-reviewed-plan.ts'
import { approvePlan } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { printPlan } from '../actions/print-plan.ts'
import { nameArgument, parsePlanId, outputOption } from '../input/arguments.ts'
import { printResult } from '../output.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'

/** `drover approve PLAN` and `drover approve host NAME` */
export const approve: CliCommand = (program, io) => {
  program
    .command('approve')
    .description(
      'approve a plan by its ID, or a host (approve host NAME): admit a pending host, or confirm that its clone is gone',
    )
    .argument('<plan>', 'ID of the plan, or the word host')
    .argument('[name]', 'name of the host')
    .option(...PLAN_SOURCE_OPTION)
    .option('--wait', 'follow the run until it ends')
    .option(...VERBOSE_OPTION)
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExample: drover approve fc-abcdefghijklmnop --wait\n         drover approve host node-4',
    )
    .action(async (target: string, name: string | undefined, options: { wait?: boolean; file?: string }) => {
      if (target === 'host') {
        if (options.wait === true)
          throw new CliError(2, "--wait only works with plans: approving a host doesn't start a run")
        if (name === undefined) throw new CliError(2, 'which host? drover approve host NAME')
        const host = await io.client().call('host.approve', { params: { name: nameArgument(name) } })
        printResult(io, host, `${host.name} is now ${host.state}\n`)
        return
      }
      parsePlanId(target)
      if (name !== undefined)
        throw new CliError(2, `unexpected argument ${JSON.stringify(name)}; use: drover approve ${target}`)
      const plan = await fetchReviewedPlan(io, target, options.file)
      if (plan.run !== null)
        throw new CliError(3, `${target} has already been approved, as run ${plan.run}`, {
          remedy: `Follow it with: drover status ${plan.cluster}`,
        })
      printPlan(io, plan)
      await approvePlan(io, plan, options.wait === true)
    })
}
