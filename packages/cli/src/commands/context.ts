import type { Command } from 'commander'
import { CliError } from '../cli-error.ts'
import {
  type Context,
  deleteContext,
  envValue,
  listContexts,
  renameContext,
  switchContext,
} from '../client/contexts.ts'
import { peekProfile } from '../client/profile-file.ts'
import {
  CONTEXT_VARIABLE,
  parseContextName,
  requireContext,
  selectedContext,
  withProfileFiles,
} from '../client/profile.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { renderTable } from '../render/text/columns.ts'

const viewOf = ({ name, path, isCurrent }: Context) => ({
  name,
  current: isCurrent,
  url: peekProfile(path)?.url ?? null,
  path,
})

const list = (io: Io): void => {
  const views = withProfileFiles('read', listContexts).map(viewOf)
  const rows = views.map(({ name, current, url }) => [current ? '*' : '', name, url ?? 'invalid profile'])
  printResult(
    io,
    views,
    views.length === 0
      ? 'No contexts yet. Set up a coordinator with drover up HOST, or log in to one with drover login\n'
      : renderTable(['CURRENT', 'NAME', 'COORDINATOR'], rows),
  )
  warnOfOverride(io)
}

const warnOfOverride = (io: Io): void => {
  const name = envValue(CONTEXT_VARIABLE)
  if (name !== null && selectedContext()?.isCurrent !== true)
    io.err(`Commands here use the context ${name} instead. To end that: unset ${CONTEXT_VARIABLE}\n`)
}

const current = (io: Io): void => {
  const found = selectedContext()
  if (found === undefined)
    throw new CliError(1, 'there is no current context', { remedy: 'List them with drover context list' })
  printResult(io, viewOf(found), `${found.name}\n`)
}

const use = (io: Io, name: string): void => {
  requireContext(name)
  withProfileFiles('write', () => switchContext(name))
  const view = viewOf(requireContext(name))
  printResult(io, view, `Switched to the context ${name} (${view.url ?? 'invalid profile'}).\n`)
  warnOfOverride(io)
}

const rename = (io: Io, from: string, to: string): void => {
  const found = requireContext(from)
  // The names are file names, and macOS ignores their case.
  if (listContexts().some(({ name }) => name.toLowerCase() === to.toLowerCase()))
    throw new CliError(1, `there is already a context called ${to}`, {
      remedy: 'Choose another name. List them with drover context list',
    })
  withProfileFiles('write', () => renameContext(found, to))
  printResult(io, viewOf(requireContext(to)), `Renamed the context ${from} to ${to}.\n`)
}

const remove = (io: Io, name: string): void => {
  const found = requireContext(name)
  const view = viewOf(found)
  withProfileFiles('write', () => deleteContext(found))
  const [other] = found.isCurrent ? listContexts() : []
  printResult(
    io,
    view,
    `Deleted the context ${name} from this machine. Its token stays valid until it expires or is revoked.\n${other === undefined ? '' : `There is no current context now. Choose one: drover context use ${other.name}\n`}`,
  )
}

const subcommand = (group: Command, name: string, example: string): Command =>
  group.command(name).addHelpText('after', `\nExample: ${example}`)

const HELP = `
A context is your login at one coordinator. Logging in to another coordinator adds one.
To use a context for one command, add --context NAME or set DROVER_CONTEXT.

Example: drover context use lab`

/** `drover context list|current|use|rename|delete` */
export const context: CliCommand = (group, io) => {
  group.description('switch between coordinators').addHelpText('after', HELP)
  subcommand(group, 'list', 'drover context list')
    .description('list your contexts')
    .action(() => list(io))
  subcommand(group, 'current', 'drover context current')
    .description('print the name of the context that commands use')
    .action(() => current(io))
  subcommand(group, 'use', 'drover context use lab')
    .description('make a context the current one')
    .argument('<context>', 'its name', parseContextName)
    .action((name: string) => use(io, name))
  subcommand(group, 'rename', 'drover context rename default home')
    .description('rename a context')
    .argument('<context>', 'its name', parseContextName)
    .argument('<new-name>', 'its new name', parseContextName)
    .action((from: string, to: string) => rename(io, from, to))
  subcommand(group, 'delete', 'drover context delete lab')
    .alias('remove')
    .description("forget a login; the coordinator isn't changed")
    .argument('<context>', 'its name', parseContextName)
    .action((name: string) => remove(io, name))
}
