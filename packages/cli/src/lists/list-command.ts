import type { Command } from 'commander'
import { nameArgument, outputOption } from '../input/arguments.ts'
import type { Io } from '../io.ts'
import { printList } from './index.ts'
import type { ListDefinition, ListQuery } from './list-definition.ts'

/** Prints a list of `drover get` for `drover NOUN list`, whose only other format is JSON. */
export const printNounList = (
  io: Io,
  list: ListDefinition,
  query: Omit<ListQuery, 'output'> = {},
): Promise<void> => printList(io, list, { ...query, output: io.json === undefined ? 'table' : 'json' })

/** Adds `list` to a top-level command with subcommands. */
export const addListCommand = (
  group: Command,
  io: Io,
  { list, description }: { readonly list: ListDefinition; readonly description: string },
): void => {
  const isRequired = list.cluster === 'required'
  const command = group
    .command('list')
    .description(description)
    .addOption(outputOption())
    .addHelpText('after', `\nExample: drover ${group.name()} list${isRequired ? ' home' : ''}`)
    .action(() => printNounList(io, list, { cluster: command.args[0] }))
  if (list.cluster !== undefined)
    command.argument(isRequired ? '<cluster>' : '[cluster]', 'name of the cluster', nameArgument)
}
