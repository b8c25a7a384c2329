import { type Command, Option } from 'commander'
import { formatNameList } from '@drover/protocol'
import { SecretNameSchema, secretReference, type SetSecretResponse } from '@drover/protocol/secrets'
import { requireSecretValue, setNamedSecret } from '../actions/set-named-secret.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument } from '../input/arguments.ts'
import { readSecretValue, type ValueOptions } from '../input/read-secret-value.ts'
import type { Io } from '../io.ts'
import { LISTS } from '../lists/index.ts'
import { printNounList } from '../lists/print-list.ts'
import { printResult } from '../output.ts'
import { sanitizeText } from '../sanitize-text.ts'

const SET_HELP = `
The value is typed at a hidden prompt, or comes from standard input or a file. It is text of up to 12 KiB.
A spec refers to it as "\${secret:NAME}".

Examples:
  drover secret set registry-password
  drover secret set tls-key --cluster home --from-file tls.key
  drover secret set registry-password --template shops`

type ClusterOption = { readonly cluster?: string; readonly template?: string }

/** The error doesn't repeat the argument, which may be a value. */
const checkName = (name: string, extra: readonly string[]): void => {
  if (extra.length > 0 || name.includes('='))
    throw new CliError(
      2,
      "a secret's value can't be an argument, where other users and the shell's history see it",
      {
        remedy:
          'Run drover secret set NAME and type it at the prompt, or use standard input or --from-file FILE.',
      },
    )
  const issue = SecretNameSchema.safeParse(name).error?.issues[0]
  if (issue !== undefined) throw new CliError(2, `a secret's name ${issue.message}`)
}

const onlyCluster = (clusters: readonly string[], command: string): string => {
  const [first, ...others] = new Set(clusters)
  if (first !== undefined && others.length === 0) return first
  const known = first === undefined ? 'There is none yet' : `There are ${formatNameList([first, ...others])}`
  throw new CliError(2, `which cluster? ${known}`, {
    remedy: `Give the name that its spec has, as in: ${command} --cluster ${first ?? 'home'}`,
  })
}

const chooseClusterToSet = async (io: Io, name: string): Promise<string> =>
  onlyCluster(
    (await io.client().call('cluster.list')).map((cluster) => cluster.name),
    `drover secret set ${name}`,
  )

const nextStepOf = (secret: SetSecretResponse): string => {
  const { cluster, name, revision, approvedRevision, usedBy } = secret
  if (approvedRevision === revision) return ''
  if (approvedRevision !== null)
    return `The hosts still have the earlier value, for ${formatNameList(usedBy)}. To roll out the new one: drover apply ${cluster}\n`
  const note = secret.clusterExists ? '' : `There is no cluster called ${cluster} yet. `
  return `${note}Refer to the secret as "${secretReference(name)}" in the spec, and apply that.\n`
}

const templateOption = (): Option =>
  new Option('--template <name>', "the template whose clusters share it; a cluster's own value comes first")
    .argParser(nameArgument)
    .conflicts('cluster')

const setSharedSecret = async (
  io: Io,
  { template, name, value }: Record<'template' | 'name' | 'value', string>,
): Promise<void> => {
  requireSecretValue(name, value)
  const secret = await io
    .client()
    .call('template.set-secret', { params: { name: template, secret: name }, body: { value } })
  const outcome = secret.changed
    ? `Stored the secret ${name} of template ${template} as revision ${String(secret.revision)}.`
    : `The secret ${name} of template ${template} already has this value.`
  const next =
    secret.approvedRevision === null
      ? `Refer to it as "${secretReference(name)}" in the template, and apply that.\n`
      : 'Its clusters still have the earlier value. To roll out the new one, apply the template again.\n'
  printResult(io, secret, `${outcome}\n${secret.approvedRevision === secret.revision ? '' : next}`)
}

const clusterOption = (): Option =>
  new Option('--cluster <name>', "the secret's cluster; optional if there is only one").argParser(
    nameArgument,
  )

const setCommand = (group: Command, io: Io): void =>
  void group
    .command('set')
    .description("store a secret's value, also for a cluster that doesn't exist yet")
    .argument('<name>', 'name of the secret')
    .allowExcessArguments()
    .addOption(clusterOption())
    .addOption(templateOption())
    .option('--from-file <file>', 'read the value from this file')
    .option('--keep-newline', 'keep the line break at the end of a one-line value')
    .addHelpText('after', SET_HELP)
    .action(async (name: string, options: ClusterOption & ValueOptions, { args }: Command) => {
      checkName(name, args.slice(1))
      const { template } = options
      if (template !== undefined)
        return setSharedSecret(io, { template, name, value: await readSecretValue(io, name, options) })
      const cluster = options.cluster ?? (await chooseClusterToSet(io, name))
      const secret = await setNamedSecret(io, {
        cluster,
        name,
        value: await readSecretValue(io, name, options),
      })
      const outcome = secret.changed
        ? `Stored the secret ${name} of ${cluster} as revision ${String(secret.revision)}.`
        : `The secret ${name} of ${cluster} already has this value.`
      printResult(io, secret, sanitizeText(`${outcome}\n${nextStepOf(secret)}`))
    })

/**
 * Deletes a secret. Without `--cluster` or `--template`, only one cluster or template may have a secret of
 * this name.
 */
export const deleteSecret = async (io: Io, name: string, options: ClusterOption): Promise<void> => {
  checkName(name, [])
  const owners = (await io.client().call('secret.list')).filter((one) => one.name === name)
  if (owners.length === 0)
    throw new CliError(1, `there is no secret called ${name}`, { remedy: 'To list them: drover get secrets' })
  const isOnlyOwner = owners.length === 1 && options.cluster === undefined
  const template = options.template ?? (isOnlyOwner ? owners[0]?.template : undefined)
  if (template !== undefined) {
    const shared = await io
      .client()
      .call('template.delete-secret', { params: { name: template, secret: name } })
    return printResult(io, shared, `Deleted the secret ${name} of template ${template}.\n`)
  }
  if (options.cluster === undefined && owners.some((one) => one.template !== undefined))
    throw new CliError(2, `several clusters or templates have a secret called ${name}`, {
      remedy: `Run drover secret delete ${name} with --cluster NAME or --template NAME`,
    })
  const clusters = owners.map((one) => one.cluster)
  const cluster = options.cluster ?? onlyCluster(clusters, `drover secret delete ${name}`)
  const secret = await io.client().call('secret.delete', { params: { name: cluster, secret: name } })
  printResult(io, secret, `Deleted the secret ${name} of ${cluster}.\n`)
}

/** `drover secret set|list|delete` */
export const secret: CliCommand = (group, io) => {
  group
    .description('manage the passwords, tokens and keys that specs refer to by name')
    .addHelpText('after', '\nExample: drover secret set registry-password')
  setCommand(group, io)
  group
    .command('list')
    .description('list the secrets and what uses them; no command shows a value')
    .option('--cluster <name>', "only this cluster's secrets", nameArgument)
    .addHelpText('after', '\nExample: drover secret list')
    .action(({ cluster }: ClusterOption) => printNounList(io, LISTS.secrets, { cluster }))
  group
    .command('delete')
    .alias('remove')
    .description("delete a secret that its cluster's spec doesn't use")
    .argument('<name>', 'name of the secret')
    .addOption(clusterOption())
    .addOption(templateOption())
    .addHelpText('after', '\nExample: drover secret delete registry-password')
    .action((name: string, options: ClusterOption) => deleteSecret(io, name, options))
}
