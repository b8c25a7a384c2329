import { Argument, Option } from 'commander'
import {
  NOTIFICATION_FORMATS,
  type NotificationChannelResponse,
  type NotificationChannelBody,
  NotificationChannelBodySchema,
} from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import { sanitizeLine } from '../../sanitize-text.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import type { Io } from '../../io.ts'
import { nameArgument } from '../../input/arguments.ts'
import { printResult } from '../../output.ts'
import { LISTS } from '../../lists/index.ts'
import { printNounList } from '../../lists/print-list.ts'

type Options = Partial<Omit<NotificationChannelBody, 'name' | 'form'>> & {
  readonly format?: NotificationChannelBody['form']
}

const hostsNote = ({ hosts }: NotificationChannelResponse): string => {
  if (hosts === undefined) return ''
  return hosts.length === 0
    ? 'No host can alert for the coordinator yet: that takes one on another machine, with a current Drover agent.\n'
    : `If the coordinator dies, the alert comes from ${formatList(hosts)}.\n`
}

const addChannel = async (io: Io, name: string, { format, ...options }: Options): Promise<void> => {
  if (options.to === undefined) throw new CliError(2, `where to? drover notify add ${name} --to URL`)
  const to = options.to === '-' ? (await io.readInput()).trim() : options.to
  const { data: body, error } = NotificationChannelBodySchema.safeParse({
    ...options,
    ...(format && { form: format }),
    name,
    to,
  })
  if (body === undefined) {
    const [issue] = error.issues
    throw new CliError(
      2,
      `--${String(issue?.path[0])
        .replace(/^form$/, 'format')
        .replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)} ${String(issue?.message)}`,
    )
  }
  const { receiver, secret } = await io.client().call('receiver.add', { body })
  const secretNote =
    receiver.form === 'webhook'
      ? `Alerts are signed with this secret, which isn't shown again:\n${secret}\n`
      : ''
  printResult(
    io,
    { channel: receiver, ...(receiver.form === 'webhook' && { secret }) },
    `Drover now sends ${receiver.form === 'heartbeat' ? 'a ping every 45 s' : 'alerts'} to ${name} (${receiver.at}). Try it with: drover notify test ${name}\n${hostsNote(receiver)}${secretNote}`,
  )
}

const listChannels = (io: Io, name: string | undefined): Promise<void> =>
  printNounList(io, LISTS.channels, { names: name === undefined ? [] : [name] })

const testChannels = async (io: Io, only: string | undefined): Promise<void> => {
  const names =
    only === undefined ? (await io.client().call('receiver.list')).map(({ name }) => name) : [only]
  if (names.length === 0)
    throw new CliError(1, 'there are no notification channels', {
      remedy: 'Add one with: drover notify add NAME --to URL',
    })
  const results: { name: string; at: string; failure: string | null }[] = []
  for (const name of names) {
    const { at, failure } = await io.client().call('receiver.test', { params: { name } })
    io.out(`${sanitizeLine(`${name} (${at}): ${failure ?? 'arrived'}`)}\n`)
    results.push({ name, at, failure })
  }
  printResult(io, results)
  const failed = results.filter(({ failure }) => failure !== null).map(({ name }) => name)
  if (failed.length > 0)
    throw new CliError(1, `the test didn't arrive at ${failed.join(', ')}`, {
      remedy:
        "Check its address and login, and that the coordinator's machine can reach it. A login goes into the URL: https://USER:PASSWORD@HOST/PATH, or https://:TOKEN@HOST/TOPIC for ntfy.",
    })
}

/** `drover notify add|list|test|remove [NAME]` */
export const notify: CliCommand = (command, io) => {
  command
    .description(
      'manage the notification channels that are alerted when a cluster needs attention and when it recovers',
    )
    .addArgument(
      new Argument('<what>', 'add, list, test or remove').choices(['add', 'list', 'test', 'remove']),
    )
    .argument('[name]', 'name of the channel; without it, test tries all channels', nameArgument)
    .option('--to <address>', 'its URL or e-mail address; - reads it from standard input')
    .addOption(
      new Option('--format <format>', 'format of the alerts (default: webhook)').choices(
        NOTIFICATION_FORMATS,
      ),
    )
    .option('--cluster <name>', 'only alerts about this cluster', nameArgument)
    .option(
      '--from-hosts',
      "give the address to two hosts, which alert when they can't reach the coordinator",
    )
    .option('--quiet <hours>', 'quiet hours, in which only critical alerts are sent, such as 22:00-07:00')
    .option('--time-zone <zone>', 'time zone of the quiet hours (default: UTC)')
    .addHelpText(
      'after',
      '\nExample: drover notify add phone --format ntfy --to https://ntfy.example.com/drover --quiet 22:00-07:00',
    )
    .action(
      async (
        what: string,
        name: string | undefined,
        { output: _output, ...options }: Options & { output: string },
      ) => {
        if (what !== 'add' && Object.keys(options).length > 0)
          throw new CliError(2, 'these options only work with drover notify add')
        if (what === 'list') return listChannels(io, name)
        if (what === 'test') return testChannels(io, name)
        if (name === undefined) throw new CliError(2, `which channel? drover notify ${what} NAME`)
        if (what === 'add') return addChannel(io, name, options)
        await io.client().call('receiver.remove', { params: { name } })
        printResult(io, { name }, `Drover no longer sends alerts to ${name}.\n`)
      },
    )
}
