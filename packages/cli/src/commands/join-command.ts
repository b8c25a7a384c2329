import { Option } from 'commander'
import { JoinTokenBodySchema } from '@drover/protocol'
import { formatDuration, pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { parseDurationMinutes } from '../input/arguments.ts'

const collect = (text: string, before: readonly string[]): readonly string[] => [...before, text]

/** Parses an integer from 1 to 1000. Anything else is a usage error. */
const parseCount = (text: string): number => {
  const count = /^[0-9]{1,4}$/.test(text) ? Number(text) : 0
  if (count < 1 || count > 1000)
    throw new CliError(2, `--count ${JSON.stringify(text)} isn't a number from 1 to 1000`)
  return count
}

/** Turns a schema validation issue into a message about the corresponding flag. */
const flagErrorText = (
  issue: { readonly path: readonly PropertyKey[]; readonly message: string } | undefined,
  options: Options,
): string => {
  const [flag = '', at] = issue?.path ?? []
  const messages: Readonly<Record<string, string>> = {
    forMinutes: `--for ${options.for}: a join command works for one day at most`,
    cidr:
      typeof at === 'number'
        ? `--cidr ${JSON.stringify(options.cidr[at])} isn't a network such as 10.0.0.0/24`
        : '--cidr can be repeated 16 times at most',
    labels: `--label ${String(at)}: keys and values can have letters, digits, dots, dashes and underscores, 63 characters at most`,
  }
  return messages[String(flag)] ?? `--${String(flag)}: ${String(issue?.message)}`
}

const parseLabels = (pairs: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 1) throw new CliError(2, `${JSON.stringify(pair)} isn't a label: use key=value`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )

type HostOptions = {
  role: string
  cidr: readonly string[]
  label: readonly string[]
  approve: string
  replace?: string
  cluster?: string
}
type Options = HostOptions & { count: string; for: string; quiet?: boolean }

/** `drover join-command`: prints a join command, which enrols the host that it is run on. */
export const joinCommand: CliCommand = (program, io) => {
  program
    .command('join-command')
    .alias('install-line')
    .description('print a command to run on a new machine, which enrols it as a host')
    .option('--count <n>', 'how many machines can use it', '1')
    .option('--for <time>', 'how long it works: 30m, 2h, up to 1d', '30m')
    .addOption(
      new Option('--role <role>', 'the k3s role that the hosts may have')
        .choices(['server', 'agent', 'any'])
        .default('any'),
    )
    .option(
      '--cidr <cidr>',
      'network the hosts come from; any others wait for approval; can be repeated',
      collect,
      [],
    )
    .option('--label <key=value>', 'label to put on the hosts; can be repeated', collect, [])
    .option('--cluster <name>', 'only let the hosts join this cluster')
    .addOption(
      new Option('--approve <how>', 'manual: each host waits for drover approve host NAME')
        .choices(['auto', 'manual'])
        .default('auto'),
    )
    .option('--replace <name>', 'name of a reinstalled host, for the new one to take over')
    .option('-q, --quiet', 'print only the command')
    .action(async (options: Options) => {
      const body = JoinTokenBodySchema.safeParse({
        count: parseCount(options.count),
        forMinutes: parseDurationMinutes(options.for),
        role: options.role,
        cidr: [...options.cidr],
        labels: parseLabels(options.label),
        approve: options.approve,
        ...(options.replace === undefined ? {} : { replace: options.replace }),
        ...(options.cluster === undefined ? {} : { cluster: options.cluster }),
      })
      if (!body.success) throw new CliError(2, flagErrorText(body.error.issues[0], options))
      const created = await io.client().call('token.make', { body: body.data })
      io.out(`${created.line}\n`)
      if (options.quiet !== true)
        io.err(
          `\nWorks for ${pluralize(created.uses, 'host')} for the next ${formatDuration(created.expiresAt - io.now())}. To see them afterwards: drover get hosts\n`,
        )
    })
}
