import { Argument } from 'commander'
import { type CoordinatorRecovery, formatNameList } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { createClient } from '../client/client.ts'
import { type Profile, profilePath, ProfileSchema, writeProfile } from '../client/profile.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { renderRecoveryReport } from '../render/resources/recovery.ts'
import { printResult } from '../output.ts'
import { isYes } from '../input/confirm.ts'
import { YES_OPTION } from '../input/shared-options.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

type Options = { readonly yes?: boolean; readonly wait?: boolean }

const confirm = async (
  io: Io,
  report: CoordinatorRecovery,
  { yes }: Options,
): Promise<CoordinatorRecovery> => {
  io.out(`${renderRecoveryReport(report)}\n`)
  const answer = yes === true ? 'yes' : await io.ask('Turn them on? Paused runs stay paused. [y/N] ')
  if (!isYes(answer))
    throw new CliError(3, "the restore isn't confirmed; nothing was changed", {
      remedy: 'To confirm it without a prompt: drover recovery confirm --yes',
    })
  return io.client().call('recovery.confirm', { body: { digest: report.digest } })
}

/**
 * Points the profile at another address, after checking that the coordinator there has the pinned key and
 * accepts the token.
 */
const connect = async (io: Io, args: readonly string[]): Promise<void> => {
  const url = args[0]?.replace(/\/$/, '') ?? ''
  if (args.length !== 1 || !ProfileSchema.shape.url.safeParse(url).success)
    throw new CliError(2, 'name the new address: drover recovery connect https://ADDRESS:8443')
  const { urls: _outdated, ...saved } = io.profile()
  let profile: Profile = { ...saved, url }
  const update = (next: Profile): void => void (profile = next)
  const client = createClient(profile, { ...io, onPinChange: update, onUrlsChange: update })
  await client.call('access.own')
  writeProfile(profile)
  printResult(io, { url, profile: profilePath() }, `${profilePath()} now uses the coordinator at ${url}.\n`)
}

/** A disconnected Drover agent searches for its coordinator every 10 to 20 seconds. */
const HOSTS_TIMEOUT_MS = 30_000

const awaitHosts = (io: Io): Promise<void> =>
  waitFor(io, {
    what: 'the hosts to reconnect',
    poll: async () => {
      const { unreported } = await io.client().call('recovery.read')
      return unreported.length === 0
        ? undefined
        : new Pending(`Waiting up to 30 s for ${formatNameList(unreported)}`)
    },
    limitMs: HOSTS_TIMEOUT_MS,
    onTimeout: () => undefined,
  })

const readReport = (
  io: Io,
  action: string | undefined,
  hosts: readonly string[],
): Promise<CoordinatorRecovery> => {
  if ((action === 'lost') !== hosts.length > 0)
    throw new CliError(2, 'hosts are named like this, and only here: drover recovery lost HOST...')
  return action === 'lost'
    ? io.client().call('recovery.lost', { body: { hosts: [...hosts] } })
    : io.client().call('recovery.read')
}

const ACTIONS_HELP = `
Actions:
  list          show what differs from the backup (the default)
  confirm       turn repair, catch-up, certificate renewal and pruning back on
  lost HOST...  declare servers permanently lost, so that a recovered coordinator stops waiting for them
  connect URL   make this drover command use the coordinator's new address

Example: drover recovery confirm`

/** `drover recovery [list | confirm | lost HOST... | connect URL]` */
export const recovery: CliCommand = (command, io) => {
  command
    .description('after a restore of the coordinator: show what differs from the backup, and what to do next')
    .addArgument(new Argument('[action]', 'see below').choices(['list', 'confirm', 'lost', 'connect']))
    .argument('[arguments...]', "the action's hosts or URL")
    .option(...YES_OPTION)
    .option('--wait', 'first wait up to 30 seconds for the hosts to reconnect')
    .addHelpText('after', ACTIONS_HELP)
    .action(async (action: string | undefined, args: string[], options: Options) => {
      if (action !== 'confirm' && options.yes === true)
        throw new CliError(2, '--yes only works with: drover recovery confirm --yes')
      if (action === 'connect') return connect(io, args)
      if (options.wait === true) await awaitHosts(io)
      const report = await readReport(io, action, args)
      const result = action === 'confirm' && report.held ? await confirm(io, report, options) : report
      printResult(io, result, `${renderRecoveryReport(result)}${nextStep(result)}`)
    })
}

const nextStep = ({ held, superseded }: CoordinatorRecovery): string =>
  held && superseded === undefined ? '\nWhen you have checked this: drover recovery confirm\n' : ''
