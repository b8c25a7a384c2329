import type { Io } from '../io.ts'
import { nameArgument } from '../input/arguments.ts'
import { printFormatted } from '../output.ts'
import type { ListDefinition, ListQuery } from './list-definition.ts'
import { fetchOnlyClusterName } from '../input/cluster-argument.ts'
import { type CliCommand, pathOf } from '../command.ts'

/** Prints a list, for `drover get` and for commands such as `drover snapshot list`. */
export const printList = async (io: Io, list: ListDefinition, query: ListQuery): Promise<void> => {
  const needsCluster = list.cluster === 'required' && query.cluster === undefined
  const cluster = needsCluster
    ? await fetchOnlyClusterName(io, query.command ?? 'drover status')
    : query.cluster
  printFormatted(io, await list.render(io, { ...query, cluster }))
}

/** Prints a list of `drover get` for `drover NOUN list`, whose only other format is JSON. */
export const printNounList = (
  io: Io,
  list: ListDefinition,
  query: Omit<ListQuery, 'output'> = {},
): Promise<void> => printList(io, list, { ...query, output: io.json === undefined ? 'table' : 'json' })

/** Defines `drover NOUN list`. */
export const listCommand =
  (list: ListDefinition): CliCommand =>
  (command, io) => {
    const isRequired = list.cluster === 'required'
    if (list.cluster !== undefined) command.argument('[cluster]', 'name of the cluster', nameArgument)
    command
      .addHelpText(
        'after',
        `\nExample: drover ${command.parent?.name() ?? ''} list${isRequired ? ' home' : ''}`,
      )
      .action(() => printNounList(io, list, { cluster: command.args[0], command: pathOf(command) }))
  }
