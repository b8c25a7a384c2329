import { type Command, Option } from 'commander'
import {
  NOTIFICATION_FORMATS,
  type NotificationChannelBody,
  type NotificationChannelResponse,
  type NotificationFormat,
} from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import { asProblem, CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { UpOptions } from './options.ts'

const SERVICES: readonly (readonly [RegExp, NotificationFormat])[] = [
  [/^hooks\.slack\.com\//, 'slack'],
  [/^(?:\w+\.)?discord(?:app)?\.com\//, 'discord'],
  [/^[^/]*ntfy/, 'ntfy'],
  [/^hc-ping\.com\/|\/api\/push\//, 'heartbeat'],
]

const guessFormat = (url: string): NotificationFormat => {
  const { host, pathname } = new URL(url)
  return SERVICES.find(([pattern]) => pattern.test(host + pathname))?.[1] ?? 'webhook'
}

const urlArgument =
  (flag: string) =>
  (text: string): string => {
    if (/^https?:\/\//.test(text) && URL.canParse(text) && text.length <= 2000) return text
    throw new CliError(2, `${flag} isn't an http:// or https:// URL`, {
      remedy: 'Use the URL that your service shows, such as https://ntfy.sh/TOPIC',
    })
  }

export const addAlertOptions = (command: Command): Command =>
  command
    .option(
      '--alert-url <url>',
      'send alerts to this ntfy topic, Slack or Discord webhook, or other URL',
      urlArgument('--alert-url'),
    )
    .addOption(
      new Option(
        '--alert-format <format>',
        'the format for that URL (default: guessed from it, else webhook)',
      ).choices(NOTIFICATION_FORMATS.filter((format) => format !== 'email')),
    )
    .option(
      '--heartbeat-url <url>',
      'ping this URL of healthchecks.io or Uptime Kuma',
      urlArgument('--heartbeat-url'),
    )

export const checkAlertOptions = ({ alertUrl, alertFormat }: UpOptions): void => {
  if (alertUrl === undefined && alertFormat !== undefined)
    throw new CliError(2, '--alert-format needs --alert-url', {
      remedy: 'Add it, or leave out --alert-format.',
    })
}

const channelsOf = ({
  alertUrl,
  alertFormat,
  heartbeatUrl,
}: UpOptions): readonly NotificationChannelBody[] => {
  const channel = (name: string, to: string, form: NotificationFormat): NotificationChannelBody => ({
    name,
    to,
    form,
    timeZone: 'UTC',
    ...(form !== 'heartbeat' && { fromHosts: true }),
  })
  return [
    ...(alertUrl === undefined ? [] : [channel('up-alerts', alertUrl, alertFormat ?? guessFormat(alertUrl))]),
    ...(heartbeatUrl === undefined ? [] : [channel('up-heartbeat', heartbeatUrl, 'heartbeat')]),
  ]
}

/**
 * Adds and tests a notification channel, and returns a line with the result. An existing channel of that name
 * is replaced, because its URL can't be read for comparison.
 */
const addChannel = async (io: Io, body: NotificationChannelBody): Promise<string> => {
  const client = io.client()
  const params = { name: body.name }
  if ((await client.call('receiver.list')).some(({ name }) => name === body.name))
    await client.call('receiver.remove', { params })
  await client.call('receiver.add', { body })
  const { at, failure } = await client.call('receiver.test', { params })
  const what = body.form === 'heartbeat' ? 'ping' : `alert in the format ${body.form}`
  return failure === null
    ? `A test ${what} has arrived at ${at}.`
    : `A test ${what} didn't arrive at ${at}: ${failure}. To try again: drover notify test ${body.name}`
}

const coverageLine = (channels: readonly NotificationChannelResponse[]): string => {
  const hosts = channels.find((channel) => channel.hosts !== undefined)?.hosts ?? []
  if (hosts.length > 0) return `If the coordinator dies, the alert comes from ${formatList(hosts)}.`
  if (channels.some(({ form }) => form === 'heartbeat'))
    return 'If the coordinator dies, your heartbeat service alerts you.'
  return channels.length === 0
    ? 'No alerts are set up, so you get no notification if a host dies. To add them: drover notify add phone --format ntfy --to https://ntfy.sh/TOPIC --from-hosts'
    : 'Nobody is alerted if the coordinator dies. To change that: drover notify add pulse --format heartbeat --to URL'
}

/** Adds the channels that the options name, and returns lines about who is alerted. The cluster is up already. */
export const setUpAlerts = async (io: Io, options: UpOptions): Promise<readonly string[]> => {
  try {
    const lines: string[] = []
    for (const body of channelsOf(options)) lines.push(await addChannel(io, body))
    return [...lines, coverageLine(await io.client().call('receiver.list'))]
  } catch (error) {
    return [
      `Alerts couldn't be set up: ${asProblem(error).message}. To see the channels: drover get channels`,
    ]
  }
}
