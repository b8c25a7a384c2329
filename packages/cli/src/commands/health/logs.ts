import { Option } from 'commander'
import { type ComponentLogs, LOG_COMPONENTS } from '@drover/protocol'
import type { RouteInput } from '@drover/protocol/routes'
import { joinLines, sanitizeText } from '../../sanitize-text.ts'
import { CliError, isNotFoundError, nullIfNotFound } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { jsonLine } from '../../render/text/json.ts'
import type { Io } from '../../io.ts'
import { type LogOptions, printComponentLogs } from './print-component-logs.ts'
import { nameArgument, outputOption } from '../../input/arguments.ts'
import { printFormatted, printResult } from '../../output.ts'
import { pollLogs } from '../../follow/follow-logs.ts'
import { fetchCluster } from '../../queries/resources.ts'

/** Returns how many lines at the start of `current` repeat the end of `previous`. */
const overlapOf = (previous: readonly string[], current: readonly string[]): number => {
  const start = previous.findIndex((_, from) =>
    previous.slice(from).every((line, at) => line === current[at]),
  )
  return start === -1 ? 0 : previous.length - start
}

type UnitLog = {
  /** The result of the first `read`, which isn't shown again. */
  readonly first: readonly string[]
  readonly read: () => Promise<readonly string[]>
  readonly show: (lines: readonly string[]) => void
}

/** Polls the end of a unit's journal, and shows the lines that are new. */
const followUnitLogs = (io: Io, { first, read, show }: UnitLog): Promise<never> => {
  let previous = first
  return pollLogs(io, async () => {
    const current = await read()
    const overlap = overlapOf(previous, current)
    if (overlap === 0 && previous.length > 0) io.err('-- lines may be missing here --\n')
    if (overlap < current.length) show(current.slice(overlap))
    previous = current
  })
}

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
  kernel?: true
  previous?: true
}

/** `drover logs HOST`, `drover logs CLUSTER --component etcd` */
export const logs: CliCommand = (command, io) => {
  command
    .description(
      'show the last log lines of a service or the kernel on a host, or of one component of k3s in a cluster',
    )
    .argument('<host>', 'name of the host, or with --component of a host or cluster', nameArgument)
    .addOption(
      new Option('--unit <unit>', 'which service; k3s finds the right unit on servers and agents')
        .choices(['drover-agent', 'k3s', 'k3s-agent', 'kernel'])
        .default('drover-agent'),
    )
    .addOption(
      new Option('--component <name>', 'which component of k3s, instead of a service')
        .choices(LOG_COMPONENTS)
        .conflicts('unit'),
    )
    .addOption(
      new Option('-k, --kernel', "the kernel's log, instead of a service's").conflicts(['unit', 'component']),
    )
    .addOption(
      new Option('-p, --previous', 'the end of the previous boot, to see why the host went down').conflicts([
        'component',
        'follow',
      ]),
    )
    .option(
      '-n, --lines <n>',
      'how many lines, up to 999 (default: 200); with --component up to 9999 (default with --since: 9999)',
      linesArgument,
    )
    .option('--since <time>', 'only lines newer than this, such as 30m, 2h or 1d; needs --component')
    .option('-f, --follow', 'keep showing new lines until you press Ctrl-C')
    .addOption(outputOption('output format; json with --follow prints one document per line'))
    .addHelpText(
      'after',
      '\nExample: drover logs node-1 --unit k3s -f\n         drover logs node-1 --kernel --previous\n         drover logs home --component etcd --since 1h',
    )
    .action(async (name: string, { component, ...options }: Options) =>
      component === undefined
        ? printUnitLogs(io, name, options).catch(async (error: unknown) => {
            throw await withClusterHint(io, name, error)
          })
        : printComponentLogs(io, { name, component }, options),
    )
}

/**
 * Adds a hint if the user gave a cluster name instead of a host name, because cluster logs need
 * `--component`.
 */
const withClusterHint = async (io: Io, name: string, error: unknown): Promise<unknown> => {
  if (!isNotFoundError(error)) return error
  const cluster = await fetchCluster(io, name).catch(nullIfNotFound)
  if (cluster === null) return error
  return new CliError(1, error.message, {
    remedy: `${name} is a cluster. For the log of k3s on all its hosts: drover logs ${name} --component k3s`,
  })
}

/** Agents run k3s as `k3s-agent`. A host outside any cluster may have either unit. */
const findUnit = async (io: Io, name: string, unit: Options['unit']): Promise<Options['unit']> => {
  if (unit !== 'k3s') return unit
  const { role } = await io.client().call('host.read', { params: { name } })
  if (role !== null) return role === 'agent' ? 'k3s-agent' : 'k3s'
  const { lines } = await io
    .client()
    .call('host.logs', { params: { name }, query: { unit: 'k3s-agent', lines: '1' } })
  return lines.length > 0 ? 'k3s-agent' : 'k3s'
}

const MAX_UNIT_LINES = '999'

const textOf = (lines: readonly string[]): string => sanitizeText(joinLines(lines))

const whyEmpty = (
  host: string,
  { unit, previous }: { readonly unit: string; readonly previous?: true | undefined },
): string => {
  if (previous === true) return ' in an earlier boot; it keeps those only if /var/log/journal exists'
  return unit.startsWith('k3s') ? `; drover describe host ${host} shows what runs there` : ''
}

const printUnitLogs = async (io: Io, name: string, options: Options): Promise<void> => {
  const { lines = '200', since, follow, previous } = options
  if (since !== undefined)
    throw new CliError(2, '--since needs --component', {
      remedy: `For example: drover logs ${name} --component k3s --since 1h`,
    })
  if (lines.length > 3)
    throw new CliError(2, `--lines ${lines} is too many: the limit is 999, or 9999 with --component`)
  const unit = options.kernel === true ? 'kernel' : await findUnit(io, name, options.unit)
  const read = () =>
    io.client().call('host.logs', {
      params: { name },
      query: { unit, lines: follow === true ? MAX_UNIT_LINES : lines, ...(previous && { previous: 'true' }) },
    })
  const response = await read()
  if (response.lines.length === 0)
    io.err(`the journal on ${name} has no lines from ${unit}${whyEmpty(name, { unit, previous })}\n`)
  if (follow !== true) return printResult(io, response, textOf(response.lines))
  const show = (some: readonly string[]): void =>
    printFormatted(io, io.json === undefined ? textOf(some) : jsonLine({ ...response, lines: some }))
  show(response.lines.slice(-Number(lines)))
  return followUnitLogs(io, { first: response.lines, read: async () => (await read()).lines, show })
}
