import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { completeHttpsUrl, JoinTokenBodySchema, type NotificationFormat, shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { CONTEXT_VARIABLE } from '../client/profile.ts'
import { parseDestination } from '../ssh/destination.ts'
import { YES_OPTION } from '../input/shared-options.ts'
import { parseLabels } from '../input/labels.ts'

export type SshOptions = { readonly identity?: string; readonly sshConfig?: string }

/** The options of `drover add host`, which `drover up` has too. */
export type HostOptions = SshOptions & {
  readonly label: readonly string[]
  readonly coordinator?: string
  readonly yes?: boolean
}

export type UpOptions = HostOptions & {
  readonly name?: string
  readonly file?: string
  readonly servers?: number
  readonly k3sVersion?: string
  readonly k3sBinary: readonly string[]
  readonly k3sImages: readonly string[]
  readonly advertise: readonly string[]
  /** An interface or a CIDR. */
  readonly network?: string
  readonly recoveryKeyFile?: string
  readonly reboot?: boolean
  readonly adopt?: boolean
  readonly alertUrl?: string
  readonly alertFormat?: NotificationFormat
  readonly heartbeatUrl?: string
  readonly backupFolder?: string
  /** False with --no-firewall. */
  readonly firewall: boolean
  /** False with --no-wireguard. */
  readonly wireguard: boolean
  /** False with --no-traefik. */
  readonly traefik?: boolean
  readonly adminKubeconfig?: boolean
}

export const COORDINATOR_PORT = 8443

/** An option that can be repeated. `parse` checks each value. */
export const listOption = (flags: string, description: string, parse = (text: string) => text): Option =>
  new Option(flags, `${description}; can be repeated`)
    .argParser((text, before: readonly string[]) => [...before, parse(text)])
    .default([])

const checkLabel = (pair: string): string => {
  if (/^[a-z0-9].*=/i.test(pair) && JoinTokenBodySchema.safeParse({ labels: parseLabels([pair]) }).success)
    return pair
  throw new CliError(2, `--label ${JSON.stringify(pair.slice(0, 100))} isn't a label`, {
    remedy: 'Use key=value, each with at most 63 letters, digits, dots, dashes and underscores.',
  })
}

export const parseServers = (text: string): number => {
  if (/^[13579]$/.test(text)) return Number(text)
  throw new CliError(2, `--servers ${JSON.stringify(text.slice(0, 20))} isn't an odd number from 1 to 9`, {
    remedy:
      'Use 1, or 3 to tolerate the failure of one. An even number tolerates no more than the odd one below it.',
  })
}

export const addSshOptions = (command: Command): Command =>
  command
    .option('-i, --identity <file>', 'private key for ssh')
    .option('-F, --ssh-config <file>', 'ssh config to use instead of ~/.ssh/config')

/** Adds the hosts and the options that `drover up` and `drover add host` share. */
export const addHostOptions = (command: Command, coordinatorHelp: string): Command =>
  addSshOptions(command)
    .argument(
      '<host...>',
      '[user@]host[:port], or an alias from your ssh config',
      (text, before: readonly string[] | undefined) => [...(before ?? []), parseDestination(text).text],
    )
    .addOption(listOption('--label <key=value>', 'label to put on the new hosts', checkLabel))
    .option('--coordinator <host>', coordinatorHelp, (text) => parseDestination(text).text)
    .option(...YES_OPTION)

/** These options are saved for later commands, which run in other folders. */
const absolute = (file: string): string => (existsSync(file) ? resolve(file) : file)

export const sshOptionsOf = ({ identity, sshConfig }: SshOptions): readonly string[] => [
  ...(sshConfig === undefined ? [] : ['-F', absolute(sshConfig)]),
  ...(identity === undefined ? [] : ['-i', absolute(identity)]),
]

const ADVERTISE_URL = /^https:\/\/(?:\[[\da-f:]+\]|[a-z\d](?:[a-z\d.-]{0,230}[a-z\d])?):[1-9]\d{0,4}$/i

/** Completes an address or name to the coordinator's URL. */
export const parseAdvertise = (text: string): string => {
  const url = completeHttpsUrl(text.replace(/^https:\/\//, ''), COORDINATOR_PORT)
  if (ADVERTISE_URL.test(url) && URL.canParse(url)) return url
  throw new CliError(2, `--advertise ${JSON.stringify(text.slice(0, 100))} isn't an address`, {
    remedy: 'Use an address or a DNS name, such as 10.0.0.11 or https://drover.example.com:8443',
  })
}

/** Rebuilds the command line from the hosts and the options that were given. */
export const commandLineOf = (command: Command, words: readonly string[]): string =>
  shellLine([
    'drover',
    ...words,
    ...(process.env[CONTEXT_VARIABLE] ? ['--context', process.env[CONTEXT_VARIABLE]] : []),
    ...command.options
      .filter((option) => option.name() !== 'context')
      .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
      .flatMap((option) =>
        [command.getOptionValue(option.attributeName()) as string | number | boolean | readonly string[]]
          .flat()
          .flatMap((value) => [`--${option.name()}`, ...(typeof value === 'boolean' ? [] : [String(value)])]),
      ),
  ])
