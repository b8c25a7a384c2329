import { Argument, type Command, Option } from 'commander'
import type { AgentUpdateSettings } from '@drover/protocol/agent-update'
import { formatDuration } from '@drover/protocol/summary'
import { upgradeAgents, type UpgradeOptions } from '../agent-updates/upgrade-agents.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { addApprovalOptions } from '../actions/execute-plan.ts'
import { type K3sUpgradeOptions, upgradeK3s } from '../actions/upgrade-k3s.ts'
import { parseK3sVersion } from '../up/k3s-version.ts'
import { nameArgument, parseDurationMinutes } from '../input/arguments.ts'
import { addRolloutOptions, splitNames } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { upgradeCoordinator, type UpgradeCoordinatorOptions } from '../coordinator/upgrade.ts'
import { addSshOptions, commandLineOf } from '../up/options.ts'
import { withSession } from '../up/session.ts'
import { upgradeOs } from './hosts/upgrade-os.ts'
import { WAIT_OPTION, YES_OPTION } from '../input/shared-options.ts'

const DAY_MINUTES = 1440

const collectNames = (text: string, before: readonly string[]): readonly string[] => {
  // An empty variable in a script mustn't select the whole fleet.
  if (splitNames(text).length === 0) throw new CliError(2, '--cluster and --host need a name')
  return [...before, ...splitNames(text)]
}

const parseValidity = (text: string): number => {
  const minutes = parseDurationMinutes(text)
  if (minutes > 365 * DAY_MINUTES)
    throw new CliError(2, `--valid-for ${text}: a signature lasts 365d at most`)
  return minutes
}

const addK3sCommand = (group: Command, io: Io): void => {
  const command = group
    .command('k3s')
    .description("upgrade a cluster's k3s, and write the version into its spec")
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addOption(
      new Option(
        '--to <version>',
        "a release tag, or a channel such as 1.36 (default: the newest of the spec's channel or minor version)",
      ).argParser(parseK3sVersion('--to')),
    )
    .option(
      '-f, --file <file>',
      'the spec to apply and update (default: CLUSTER.yaml, if it is the approved one)',
    )
    .option('--dry-run', 'only show the plan')
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover upgrade k3s home --to 1.36')
    .action((cluster: string, options: K3sUpgradeOptions) => upgradeK3s(io, cluster, options))
}

const addAgentsCommand = (group: Command, io: Io): void => {
  const command = group
    .command('agents')
    .alias('agent')
    .description("sign the coordinator's Drover agent with your release key, and update hosts to it")
    .option('--cluster <names>', 'only the hosts of these clusters; can be repeated', collectNames, [])
    .option('--host <names>', 'only these hosts; can be repeated', collectNames, [])
    .option('--unassigned', 'only the hosts that are in no cluster')
    .addOption(
      new Option('--sign-only', 'sign, and leave the updates to the policy').conflicts([
        'cluster',
        'host',
        'unassigned',
      ]),
    )
    .addOption(
      new Option('--valid-for <time>', 'how long hosts accept the signature; up to 365d')
        .argParser(parseValidity)
        .default(90 * DAY_MINUTES, '90d'),
    )
    .option(
      '--release <folder>',
      "your unpacked copy of the coordinator's release (default: this command's own)",
    )
    .addOption(
      new Option('--trust-coordinator', 'sign what the coordinator offers, without comparing it').conflicts(
        'release',
      ),
    )
  addRolloutOptions(command)
    .option('--dry-run', 'only show what would be signed and updated')
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .addHelpText(
      'after',
      '\nk3s keeps running. A host whose new Drover agent fails to connect rolls back by itself.\nExample: drover upgrade agents --cluster home',
    )
    .action((options: UpgradeOptions) => upgradeAgents(io, options))
}

const addCoordinatorCommand = (group: Command, io: Io): void => {
  const command = group
    .command('coordinator')
    .description("upgrade the coordinator over ssh to this command's release, and then the Drover agents")
    .argument('[host]', "the coordinator's machine, as you name it to ssh (default: found among your hosts)")
    .option('--rollback', 'return both to the release from before the last upgrade')
  addSshOptions(command)
    .option(...YES_OPTION)
    .addHelpText(
      'after',
      '\nThe database is backed up first, and k3s keeps running.\nExample: drover upgrade coordinator',
    )
    .action(async (name: string | undefined, options: UpgradeCoordinatorOptions) => {
      const commandLine = commandLineOf(command, [
        'upgrade',
        'coordinator',
        ...(name === undefined ? [] : [name]),
      ])
      printResult(
        io,
        await withSession(io, { options, commandLine }, (session) =>
          upgradeCoordinator(session, name, options),
        ),
      )
    })
}

const policyText = ({ policy, policyHeld, signed }: AgentUpdateSettings, now: number): string => {
  const left = (signed?.expiresAt ?? 0) - now
  return [
    policy === 'auto'
      ? 'Policy: auto. The coordinator updates every host to the signed release.'
      : 'Policy: manual. Hosts are updated only when you run drover upgrade agents.',
    signed === null
      ? 'Signed release: none'
      : `Signed release: ${signed.releases.join(', ')}; ${left > 0 ? `expires in ${formatDuration(left)}` : 'expired'}`,
    ...(policyHeld === null ? [] : [`It is waiting, because ${policyHeld}`]),
    '',
  ].join('\n')
}

/** `drover upgrade k3s|coordinator|agents|os|policy` */
export const upgrade: CliCommand = (group, io) => {
  group
    .description("upgrade k3s, Drover itself, or hosts' OS packages")
    .addHelpText('after', '\nExample: drover upgrade k3s home --dry-run')
  addK3sCommand(group, io)
  addCoordinatorCommand(group, io)
  addAgentsCommand(group, io)
  upgradeOs(group.command('os'), io)
  group
    .command('policy')
    .description('show or set whether hosts get the signed Drover agent automatically')
    .addArgument(
      new Argument('[policy]', 'auto also updates hosts that connect later').choices(['auto', 'manual']),
    )
    .addHelpText('after', '\nExample: drover upgrade policy auto')
    .action(async (policy: AgentUpdateSettings['policy'] | undefined) => {
      const settings = await (policy === undefined
        ? io.client().call('agent-update.read')
        : io.client().call('agent-update.policy', { body: { policy } }))
      printResult(io, settings, sanitizeText(policyText(settings, io.now())))
    })
}
