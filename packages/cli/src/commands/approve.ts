import { approveForecast } from '../approve-forecast.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { follow } from '../follow.ts'
import { showPlan } from '../show-plan.ts'
import { nameArgument } from './describe.ts'

/** `drover approve PLAN` and `drover approve host NAME` */
export const approve: CliCommand = (program, io) => {
  program
    .command('approve')
    .description(
      'approve a plan by its ID, or a host (approve host NAME): let a pending one in, or confirm that its copy is gone',
    )
    .argument('<plan>', 'ID of the plan, or the word host')
    .argument('[name]', 'name of the host')
    .option('--wait', 'follow the run until it ends')
    .action(async (what: string, name: string | undefined, options: { wait?: boolean }) => {
      if (what === 'host') {
        if (options.wait === true)
          throw new CliError(2, "--wait only works with plans: approving a host doesn't start a run")
        if (name === undefined) throw new CliError(2, 'which host? drover approve host NAME')
        const host = await io.client().call('host.approve', { params: { name: nameArgument(name) } })
        io.out(`${host.name} is now ${host.state}\n`)
        return
      }
      if (!/^fc-[a-z2-7]{16}$/.test(what))
        throw new CliError(2, `${JSON.stringify(what)} isn't the ID of a plan (fc-…); drover plan prints it`)
      if (name !== undefined)
        throw new CliError(2, `unexpected argument ${JSON.stringify(name)}; use: drover approve ${what}`)
      const forecast = await io.client().call('forecast.read', { params: { id: what } })
      if (forecast.run !== null)
        throw new CliError(3, `${what} has already been approved, as run ${forecast.run}`, {
          remedy: `Follow it with: drover status ${forecast.cluster}`,
        })
      showPlan(io, forecast)
      const run = await approveForecast(io, forecast)
      if (options.wait === true) await follow(io, run.id, forecast)
    })
}
