import { Argument } from 'commander'
import { approvePlan, WAIT_OPTION } from '../actions/execute-plan.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { confirmByTypingName } from '../input/confirm-name.ts'
import { printPlan } from '../actions/print-plan.ts'
import { nameArgument, parseTokenId } from '../input/arguments.ts'

const WARNING = "This can't be undone."

/** `drover remove host NAME`, `drover remove token ID`, `drover remove artifact FILE` */
export const remove: CliCommand = (program, io) => {
  program
    .command('remove')
    .description("remove a host that isn't in a cluster, revoke a token, or remove a file from the cache")
    .addArgument(new Argument('<what>', 'host, token or artifact').choices(['host', 'token', 'artifact']))
    .argument(
      '<name>',
      'name of the host, ID of the token (drover get tokens), or name or SHA-256 of the file (drover get artifacts)',
    )
    .option('--confirm <name>', "the host's name again, instead of typing it when asked")
    .action(async (what: 'host' | 'token' | 'artifact', argument: string, options: { confirm?: string }) => {
      if (what === 'artifact') return removeArtifact(io, argument)
      const name = nameArgument(argument)
      if (what === 'token') return revokeToken(io, parseTokenId(name))
      await confirmByTypingName(io, { name, warning: WARNING, given: options.confirm })
      await io.client().call('host.remove', { params: { name } })
      io.out(
        `${name} has been removed. To remove the Drover agent as well, run this on the host: sudo sh /opt/drover/current/install.sh --uninstall\n`,
      )
    })
}

/** Revokes a token. Hosts that already enrolled with it are unaffected. */
const revokeToken = async (io: Io, id: string): Promise<void> => {
  const { twins, related } = await io.client().call('token.revoke', { params: { id } })
  io.out(`token ${id} has been revoked; hosts that enrolled with it stay enrolled\n`)
  if (twins !== undefined)
    io.out(`Also revoked, because they were rotated from it: ${sanitizeLine(twins.join(', '))}\n`)
  if (related !== undefined)
    io.out(
      `Still valid, and possibly held by the same person: ${sanitizeLine(related.join(', '))}\nIf it was leaked, check them with drover get tokens -o wide\n`,
    )
}

/** Removes a cached file by name, or by a prefix of its hash if the name is ambiguous. */
const removeArtifact = async (io: Io, argument: string): Promise<void> => {
  const client = io.client()
  const found = (await client.call('artifact.list')).filter(
    ({ name, sha256 }) =>
      name === argument || (argument.length >= 8 && sha256.startsWith(argument.toLowerCase())),
  )
  const [artifact] = found
  if (artifact === undefined || found.length > 1)
    throw new CliError(
      2,
      artifact === undefined
        ? `there is no ${argument} in the cache`
        : `${String(found.length)} files are called ${argument}`,
      { remedy: 'Use the first 8 or more digits of its SHA-256: drover get artifacts -o wide' },
    )
  const { usedBy } = await client.call('artifact.remove', { params: { sha256: artifact.sha256 } })
  io.out(`${artifact.name} ${artifact.version} ${artifact.arch} has been removed from the cache\n`)
  if (usedBy.length > 0)
    io.out(
      `The hosts of ${usedBy.join(', ')} have it installed. New hosts there will need it: import it again, or let them download it.\n`,
    )
}

/** `drover delete cluster NAME` */
export const deleteCluster: CliCommand = (program, io) => {
  program
    .command('delete')
    .description('delete a cluster: uninstall k3s from all its hosts and delete its data')
    .addArgument(new Argument('<what>', 'cluster').choices(['cluster']))
    .argument('<name>', 'name of the cluster', nameArgument)
    .option('--confirm <name>', 'the name again, instead of typing it when asked')
    .option('--without <host...>', 'hosts that are permanently lost: nothing is changed on them', [])
    .option(...WAIT_OPTION)
    .action(
      async (
        _what: string,
        name: string,
        options: { confirm?: string; without: string[]; wait?: boolean },
      ) => {
        const client = io.client()
        const confirm = await confirmByTypingName(io, { name, warning: WARNING, given: options.confirm })
        const plan = await client.call('cluster.delete', {
          params: { name },
          body: { confirm, without: options.without },
        })
        printPlan(io, plan)
        await approvePlan(io, plan, options.wait === true || io.isTerminal)
      },
    )
}
