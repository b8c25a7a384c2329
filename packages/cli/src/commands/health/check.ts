import { Option } from 'commander'
import { CliError } from '../../cli-error.ts'
import { nounArgument } from '../../input/nouns.ts'
import type { CliCommand } from '../../command.ts'
import type { Io } from '../../io.ts'
import { renderHostChecks, hasFatalCheck } from '../../render/resources/host-checks.ts'
import { renderNetworkCheck } from '../../render/resources/network-check.ts'
import { nameArgument } from '../../input/arguments.ts'
import { printResult } from '../../output.ts'

type Options = { readonly role?: 'server' | 'agent'; readonly output: 'text' | 'wide' | 'json' }

const checkHost = async (io: Io, name: string, { role }: Options): Promise<void> => {
  const query = { look: 'again' as const, ...(role === undefined ? {} : { role }) }
  const result = await io.client().call('host.checks', { params: { name }, query })
  if (result.seenAt === null)
    throw new CliError(1, `${name} hasn't sent a complete inventory yet`, {
      remedy: `Try again in a few seconds. If it stays like this: drover logs ${name}`,
    })
  printResult(io, result, renderHostChecks(result, { now: io.now(), columns: io.columns }))
  if (hasFatalCheck(result) && !result.started)
    throw new CliError(3, `${name} isn't ready for k3s`, {
      remedy: `Fix what is marked ERROR, then run drover check host ${name} again.`,
    })
}

const checkNetwork = async (io: Io, name: string, { role, output }: Options): Promise<void> => {
  if (role !== undefined) throw new CliError(2, `--role is only for a host: drover check network ${name}`)
  if (output !== 'json') io.err(`The hosts of ${name} are probing each other, for 25 s at most.\n`)
  const result = await io.client().call('cluster.check-network', { params: { name } })
  printResult(io, result, renderNetworkCheck(result, output === 'wide'))
  if (result.findings.some(({ level }) => level !== 'note'))
    throw new CliError(3, `the network between the hosts of ${name} has problems`, {
      remedy: `Fix what is marked ERROR or WARNING, then run drover check network ${name} again.`,
    })
}

const CHECKS = { host: checkHost, network: checkNetwork } as const

/** `drover check host NAME`, `drover check network CLUSTER` */
export const check: CliCommand = (command, io) => {
  command
    .description(
      'check whether a host meets the requirements of k3s, or whether the hosts of a cluster can reach each other; changes nothing',
    )
    .addArgument(nounArgument('what to check', Object.keys(CHECKS)))
    .argument('<name>', 'name of the host, or of the cluster', nameArgument)
    .addOption(
      new Option(
        '--role <role>',
        'check a host for this role (default: the one it has, else server)',
      ).choices(['server', 'agent']),
    )
    .addOption(
      new Option('-o, --output <format>', 'output format; wide has a line for each path of a network')
        .choices(['text', 'wide', 'json'])
        .default('text'),
    )
    .addHelpText(
      'after',
      '\nThe hosts take new measurements, which takes a few seconds.\nExit codes: 0 passed, 3 the host has an ERROR or the network has a problem.\n\nExample: drover check host node-1\n         drover check network home',
    )
    .action((what: keyof typeof CHECKS, name: string, options: Options) => CHECKS[what](io, name, options))
}
