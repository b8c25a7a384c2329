import { Argument } from 'commander'
import type { CoordinatorRecovery } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { jsonText } from '../render/text/json-yaml.ts'
import { renderRecoveryReport } from '../render/resources/recovery.ts'
import { outputOption } from '../input/arguments.ts'

type Options = { readonly yes?: boolean; readonly output: string }

const confirm = async (
  io: Io,
  report: CoordinatorRecovery,
  { yes, output }: Options,
): Promise<CoordinatorRecovery> => {
  // With -o json, standard output must contain only the result document.
  const print = output === 'json' ? io.err : io.out
  print(`${renderRecoveryReport(report)}\n`)
  const answer = yes === true ? 'yes' : await io.ask('Turn them on? Paused runs stay paused. [y/N] ')
  if (!/^y(?:es)?$/i.test(answer?.trim() ?? ''))
    throw new CliError(3, "the restore isn't confirmed; nothing was changed", {
      remedy: 'To confirm it without a prompt: drover recovery confirm --yes',
    })
  return io.client().call('recovery.confirm', { body: { digest: report.digest } })
}

/** `drover recovery [confirm]` */
export const recovery: CliCommand = (program, io) => {
  program
    .command('recovery')
    .description("after a restore of the coordinator's database: show how the hosts differ from the backup")
    .addArgument(
      new Argument(
        '[action]',
        'confirm turns repair, catch-up, certificate renewal and pruning back on',
      ).choices(['confirm']),
    )
    .option('--yes', 'confirm without asking')
    .addOption(outputOption())
    .action(async (action: string | undefined, options: Options) => {
      if (action === undefined && options.yes === true)
        throw new CliError(2, '--yes only works with: drover recovery confirm --yes')
      const report = await io.client().call('recovery.read')
      const result = action === 'confirm' && report.held ? await confirm(io, report, options) : report
      const next = result.held ? '\nWhen you have checked this: drover recovery confirm\n' : ''
      io.out(options.output === 'json' ? jsonText(result) : `${renderRecoveryReport(result)}${next}`)
    })
}
