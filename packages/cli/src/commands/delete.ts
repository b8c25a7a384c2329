import { formatTokenName, pluralize } from '@drover/protocol/summary'
import { approvePlan, confirmPlanByName, printPlan } from '../actions/execute-plan.ts'
import { sanitizeLine, sanitizeText } from '../sanitize-text.ts'
import { CliError, UnsupportedRequestError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { confirmByTypingName, isYes } from '../input/confirm.ts'
import { nameArgument, parseTokenId } from '../input/arguments.ts'
import { nounArgument } from '../input/nouns.ts'
import { printResult } from '../output.ts'
import { commandLineOf, parseServers } from '../up/options.ts'
import { retireHost, type RetireOptions } from '../up/retire-host.ts'
import { DISCARD_OPTION } from './apply.ts'
import { deleteSecret } from './secret.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'
import { WAIT_OPTION } from '../input/shared-options.ts'

/** `drover delete coordinator ID|NAME|URL` */
const forgetCoordinator = async (io: Io, argument: string): Promise<void> => {
  const client = io.client()
  const [found, other] = (await client.call('coordinator.list')).filter(({ id, name, urls }) =>
    [id, name, ...urls].includes(argument),
  )
  if (found === undefined || other !== undefined)
    throw new CliError(
      found === undefined ? 1 : 2,
      `there ${found === undefined ? 'is no coordinator' : 'are several coordinators'} called ${JSON.stringify(argument)}`,
      { remedy: 'Use its ID: drover get coordinators' },
    )
  const forgotten = await client.call('coordinator.delete', { params: { id: found.id } })
  const text = `The coordinator at ${forgotten.urls.join(', ')} has been forgotten. If it starts again, it is a standby again.
Its machine still has the keys and the database's password. To delete them, run there: sudo drover-coordinator install --uninstall --purge
`
  printResult(io, forgotten, sanitizeText(text))
}

const WARNING = "This can't be undone."

type Options = RetireOptions & {
  readonly cluster?: string
  readonly without: string[]
  readonly wait?: true
}

const HELP = `
What happens to each:
  cluster      k3s is uninstalled from all its hosts, and its data is deleted
  host         its volumes move, it leaves its cluster, it is wiped over ssh, and its key is revoked
  template     it creates no more clusters; those that it has created stay as they are
  token        it is revoked, and so are the tokens that were created with it
  secret       its value is deleted; the cluster's spec must not use it
  artifact     it is removed from the coordinator's cache
  coordinator  Drover forgets a standby; it must be offline

Example: drover delete host node-4
         drover delete cluster home --confirm home`

/** `drover delete cluster|host|template|token|secret|artifact|coordinator NAME` */
export const deleteResource: CliCommand = (command, io) => {
  command
    .alias('remove')
    .description('delete a cluster, a host, a template, a token, a secret, a cached file or a standby')
    .addArgument(
      nounArgument('what to delete', [
        'cluster',
        'host',
        'template',
        'token',
        'artifact',
        'secret',
        'coordinator',
      ]),
    )
    .argument(
      '<name>',
      'name of the cluster, host, template, secret or coordinator, ID of the token (drover get tokens), or name or SHA-256 of the file (drover get artifacts)',
    )
    .option('--confirm <name>', 'the name again, instead of typing it when asked')
    .option('-y, --yes', 'delete a host, template or token without asking; a cluster needs --confirm')
    .option('--without <host...>', "a cluster's permanently lost hosts: nothing is changed on them", [])
    .option('--cluster <name>', "a secret's cluster, if several have one of this name", nameArgument)
    .option(
      '--servers <n>',
      "how many servers a host's cluster keeps (default: the odd number that fits)",
      parseServers,
    )
    .option('-f, --file <file>', "the spec file of a host's cluster, to update (default: CLUSTER.yaml)")
    .option(...DISCARD_OPTION)
    .option('--dry-run', 'only show what would happen to a host')
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText('after', HELP)
    .action(async (what: string, argument: string, options: Options) => {
      checkOptions(what, options)
      if (what === 'cluster') return deleteCluster(io, nameArgument(argument), options)
      if (what === 'secret') return deleteSecret(io, argument, options)
      if (what === 'artifact') return removeArtifact(io, argument)
      if (what === 'coordinator') return forgetCoordinator(io, argument)
      const name = nameArgument(argument)
      if (what === 'template') return deleteTemplate(io, name, options)
      if (what === 'token') return revokeToken(io, parseTokenId(name), options)
      return retireHost(io, name, {
        ...options,
        commandLine: commandLineOf(command, ['delete', 'host', name]),
      })
    })
}

const checkOptions = (what: string, options: Options): void => {
  const { cluster, without, servers, file, discardClaims, dryRun } = options
  if (what !== 'host' && (servers ?? file ?? discardClaims ?? dryRun) !== undefined)
    throw new CliError(2, '--servers, --file, --discard-claims and --dry-run are only for a host', {
      remedy: 'Leave them out.',
    })
  if (what !== 'secret' && cluster !== undefined)
    throw new CliError(2, '--cluster is only for a secret', { remedy: 'Leave it out.' })
  if (what !== 'cluster' && without.length > 0)
    throw new CliError(2, '--without is only for a cluster', { remedy: 'Leave it out.' })
}

const deleteCluster = async (io: Io, name: string, options: Options): Promise<void> => {
  const confirmation = { name, warning: WARNING, given: options.confirm }
  // A person is asked only after the plan has said what is lost.
  const isAsked = io.isTerminal && options.confirm === undefined
  if (!isAsked) await confirmByTypingName(io, confirmation)
  const plan = await io.client().call('cluster.delete', {
    params: { name },
    body: { confirm: name, without: options.without },
  })
  printPlan(io, plan)
  if (isAsked) await confirmPlanByName(io, plan, confirmation)
  await approvePlan(io, plan, options)
}

const deleteTemplate = async (io: Io, name: string, { confirm, yes }: Options): Promise<void> => {
  await confirmByTypingName(io, {
    name,
    warning: 'Its clusters stay as they are.',
    given: confirm ?? (yes && name),
  })
  const template = await io.client().call('template.delete', { params: { name } })
  const clusters = pluralize(template.counts.current + template.counts.behind, 'cluster')
  printResult(io, template, `Deleted template ${name}. Its shared secrets stay, and so do ${clusters}.\n`)
}

/**
 * Names the tokens that end with a token, and asks if there are any. Returns the digest of the list that was
 * confirmed. With `--yes` there is none, so that a thief who keeps creating tokens can't hold the revocation
 * up.
 */
const confirmRevocation = async (
  io: Io,
  id: string,
  { confirm, yes }: Options,
): Promise<string | undefined> => {
  const preview = await io
    .client()
    .call('token.revocation', { params: { id } })
    // A revocation can't wait for the coordinator's upgrade.
    .catch((error: unknown) => (error instanceof UnsupportedRequestError ? null : Promise.reject(error)))
  if (preview?.others.length === 0) return yes === true ? undefined : preview.digest
  const names = preview?.others.map(formatTokenName) ?? [
    "any token that was created with it, which this coordinator can't list",
  ]
  io.err(`Revoking ${id} also revokes:\n${names.map((name) => `  ${sanitizeLine(name)}\n`).join('')}`)
  if (yes === true || confirm === id) return undefined
  if (isYes(await io.ask('Revoke them all? [y/N] '))) return preview?.digest
  throw new CliError(3, 'nothing was revoked', {
    remedy: `To revoke them all: drover delete token ${id} --yes`,
  })
}

/** Revokes a token. Hosts that already enrolled with it are unaffected. */
const revokeToken = async (io: Io, id: string, options: Options): Promise<void> => {
  const digest = await confirmRevocation(io, id, options)
  const revoked = await io.client().call('token.revoke', { params: { id }, query: { digest } })
  const { twins, created, related } = revoked
  printResult(io, revoked, `token ${id} has been revoked; hosts that enrolled with it stay enrolled\n`)
  if (twins !== undefined)
    io.out(`Also revoked, because they were rotated from it: ${sanitizeLine(twins.join(', '))}\n`)
  if (created !== undefined)
    io.out(`Also revoked, because they were created with it: ${sanitizeLine(created.join(', '))}\n`)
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
  printResult(
    io,
    { ...artifact, usedBy },
    `${artifact.name} ${artifact.version} ${artifact.arch} has been removed from the cache\n`,
  )
  if (usedBy.length > 0)
    io.out(
      `The hosts of ${usedBy.join(', ')} have it installed. New hosts there will need it: import it again, or let them download it.\n`,
    )
}
