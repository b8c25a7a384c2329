import { Argument, Option } from 'commander'
import { CLUSTER_CONDITIONS, type Condition, HOST_CONDITIONS } from '@drover/protocol'
import { utcTimeFormatter } from '@drover/protocol/summary'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument, parseDurationMinutes } from '../../input/arguments.ts'
import { printResult } from '../../output.ts'

type Type = Condition['type']
type Options = { readonly host?: string }

const CONDITION_TYPES: readonly Type[] = [...HOST_CONDITIONS, ...CLUSTER_CONDITIONS]
const MAX_REASON_LENGTH = 200

const parseType = (text: string): Type => {
  const type = CONDITION_TYPES.find((one) => one.toLowerCase() === text.toLowerCase())
  if (type !== undefined) return type
  throw new CliError(2, `there is no condition called ${JSON.stringify(text.slice(0, 40))}`, {
    remedy: `The conditions are ${CONDITION_TYPES.join(', ')}.`,
  })
}

const parseReason = (text: string): string => {
  if (text.trim() !== '' && text.length <= MAX_REASON_LENGTH) return text.trim()
  throw new CliError(2, `--reason needs 1 to ${String(MAX_REASON_LENGTH)} characters`)
}

const conditionArgument = (): Argument =>
  new Argument('<condition>', 'the name of the condition').choices(CONDITION_TYPES).argParser(parseType)

const hostOption = (): Option =>
  new Option('--host <name>', 'only on this host (default: on all)').argParser(nameArgument)

/** Returns the `host` field of a request. */
const hostField = (type: Type, host: string | undefined): { readonly host?: string } => {
  if (host === undefined) return {}
  if (HOST_CONDITIONS.some((one) => one === type)) return { host }
  throw new CliError(2, `${type} is a cluster condition`, { remedy: 'Leave out --host.' })
}

const MUTE_HELP = `
A muted condition sends no alert. It is still checked and shown.
Example: drover mute home DiskAvailable --host node-2 --for 2d --reason maintenance`

/** `drover mute CLUSTER CONDITION --reason TEXT [--for TIME] [--host NAME]` */
export const mute: CliCommand = (command, io) => {
  command
    .description("mute a condition's alert")
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addArgument(conditionArgument())
    .requiredOption('--reason <text>', 'why; shown with the condition', parseReason)
    .option('--for <time>', 'for how long, such as 2h or 7d (default: until unmuted)', parseDurationMinutes)
    .addOption(hostOption())
    .addHelpText('after', MUTE_HELP)
    .action(async (name: string, type: Type, options: Options & { reason: string; for?: number }) => {
      const { host, reason } = options
      const until = options.for === undefined ? null : io.now() + options.for * 60_000
      const body = { ...hostField(type, host), reason, until }
      const report = await io.client().call('condition.mute', { params: { name, type }, body })
      const end = until === null ? '' : ` until ${utcTimeFormatter(io.now())(until)}`
      const undo = `drover unmute ${name} ${type}`
      printResult(
        io,
        report,
        `Muted ${type} on ${host ?? name}${end}. To undo it: ${undo}${host === undefined ? '' : ` --host ${host}`}\n`,
      )
    })
}

/** `drover unmute CLUSTER CONDITION [--host NAME]` */
export const unmute: CliCommand = (command, io) => {
  command
    .description('let a muted condition send alerts again')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addArgument(conditionArgument())
    .addOption(hostOption())
    .addHelpText('after', '\nExample: drover unmute home DiskAvailable --host node-2')
    .action(async (name: string, type: Type, { host }: Options) => {
      const query = hostField(type, host)
      const report = await io.client().call('condition.unmute', { params: { name, type }, query })
      printResult(io, report, `Unmuted ${type} on ${host ?? name}.\n`)
    })
}
