import { Option } from 'commander'
import type { ForecastShown } from '@drover/protocol'
import { type Approving, carryOut, refuseFatal, WAIT, YES } from '../carry-out.ts'
import type { CliCommand } from '../command.ts'
import { filesBeside } from '../files-beside.ts'
import type { Io } from '../io.ts'
import { readSpec } from '../read-spec.ts'
import { jsonText } from '../render/machine.ts'
import { type PlanDetail, showPlan, STEPS_OPTION } from '../show-plan.ts'

/** The spec file to plan. `upgrade` resolves a version such as `stable` or `1.36` to its newest release. */
type Planned = { readonly file: string; readonly upgrade?: true }

const UPGRADE = [
  '--upgrade',
  'if k3s.version is a word such as stable or 1.36, take the newest release of it',
] as const

const forecastOf = async (io: Io, { file, upgrade }: Planned): Promise<ForecastShown> => {
  const { text, cluster, folder } = await readSpec(io, file)
  const files = filesBeside(text, folder)
  return io.client().call('cluster.forecast', {
    params: { name: cluster },
    query: upgrade === undefined ? {} : { upgrade: 'yes' },
    body: { spec: text, ...(Object.keys(files).length === 0 ? {} : { files }) },
  })
}

/** `drover plan -f FILE` */
export const plan: CliCommand = (program, io) => {
  program
    .command('plan')
    .description('show what a spec would change, without changing anything')
    .requiredOption('-f, --file <file>', 'the spec file, or - for standard input')
    .option(...UPGRADE)
    .option(...STEPS_OPTION)
    .addOption(new Option('-o, --output <form>', 'output format').choices(['text', 'json']).default('text'))
    .action(async (options: PlanDetail & Planned & { output: string }) => {
      const forecast = await forecastOf(io, options)
      if (options.output === 'json') io.out(jsonText(forecast))
      else showPlan(io, forecast, options)
      refuseFatal(forecast)
      if (!forecast.quiet && options.output !== 'json')
        io.out(`\nApprove it with: drover approve ${forecast.id}\n`)
    })
}

/** `drover apply -f FILE [--yes] [--wait]` */
export const apply: CliCommand = (program, io) => {
  program
    .command('apply')
    .description('show what a spec would change, ask for approval, and carry it out')
    .requiredOption('-f, --file <file>', 'the spec file, or - for standard input')
    .option(...YES)
    .option(...WAIT)
    .option(...UPGRADE)
    .option(...STEPS_OPTION)
    .action(async (options: Approving & Planned) => carryOut(io, await forecastOf(io, options), options))
}
