import { Option } from 'commander'
import { type ComponentLogs, LOG_COMPONENTS, type RouteInput } from '@drover/protocol'
import { sanitizeText } from '../sanitize-text.ts'
import { CliError, isNotFoundError, nullIfNotFound } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { type LogOptions, printComponentLogs } from './print-component-logs.ts'
import { nameArgument, outputOption } from '../input/arguments.ts'

const linesArgument = (text: string): string => {
  if (!/^[1-9][0-9]{0,3}$/.test(text))
    throw new CliError(
      2,
      `--lines ${JSON.stringify(text)} isn't a number from 1 to 999 (with --component, to 9999)`,
    )
  return text
}

type Unit = RouteInput<'host.logs'>['query']
type Options = LogOptions & {
  unit: NonNullable<Unit['unit']>
  component?: ComponentLogs['component']
}

/** `drover logs HOST`, `drover logs CLUSTER --component etcd` */
export const logs: CliCommand = (program, io) => {
  program
    .command('logs')
    .description('show the last log lines of a service on a host, or of one component of k3s in a cluster')
    .argument('<host>', 'name of the host, or with --component of a host or cluster', nameArgument)
    .addOption(
      new Option('--unit <unit>', 'which service')
        .choices(['drover-agent', 'k3s', 'k3s-agent'])
        .default('drover-agent'),
    )
    .addOption(
      new Option('--component <name>', 'which component of k3s, instead of a service')
        .choices(LOG_COMPONENTS)
        .conflicts('unit'),
    )
    .option(
      '-n, --lines <n>',
      'how many lines, up to 999 (default: 200); with --component up to 9999 (default with --since: 9999)',
      linesArgument,
    )
    .option('--since <time>', 'only lines newer than this, such as 30m, 2h or 1d; needs --component')
    .option('--follow', 'keep showing new lines until you press Ctrl-C; needs --component')
    .addOption(outputOption('output format; json needs --component'))
    .addHelpText('after', '\nExample: drover logs home --component etcd --since 1h')
    .action(async (name: string, { component, ...options }: Options) =>
      component === undefined
        ? printUnitLogs(io, name, options)
        : printComponentLogs(io, { name, component }, options),
    )
}

/**
 * Adds a hint if the user gave a cluster name instead of a host name, because cluster logs need
 * `--component`.
 */
const withClusterHint = async (io: Io, name: string, error: unknown): Promise<unknown> => {
  if (!isNotFoundError(error)) return error
  const cluster = await io.client().call('cluster.read', { params: { name } }).catch(nullIfNotFound)
  if (cluster === null) return error
  return new CliError(1, error.message, {
    remedy: `${name} is a cluster. For the log of k3s on all its hosts: drover logs ${name} --component k3s`,
  })
}

const printUnitLogs = async (io: Io, name: string, options: Options): Promise<void> => {
  const { unit, lines = '200', since, follow, output } = options
  if (since !== undefined || follow === true || output === 'json')
    throw new CliError(2, '--since, --follow and -o json need --component', {
      remedy: `For example: drover logs ${name} --component k3s --since 1h`,
    })
  if (lines.length > 3)
    throw new CliError(2, `--lines ${lines} is too many: the limit is 999, or 9999 with --component`)
  const response = await io
    .client()
    .call('host.logs', { params: { name }, query: { unit, lines } })
    .catch(async (error: unknown) => {
      throw await withClusterHint(io, name, error)
    })
  if (response.lines.length === 0)
    io.err(
      `the journal on ${name} has no lines from ${unit}${unit === 'drover-agent' ? '' : `; drover describe host ${name} shows what runs there`}\n`,
    )
  io.out(sanitizeText(response.lines.map((line) => `${line}\n`).join('')))
}
