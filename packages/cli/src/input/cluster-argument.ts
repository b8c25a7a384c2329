import type { Command } from 'commander'
import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { pathOf } from '../command.ts'
import type { Io } from '../io.ts'
import { nameArgument } from './arguments.ts'

/** Returns the name of the only cluster. The error's example puts a name between `command` and `rest`. */
export const fetchOnlyClusterName = async (
  io: Io,
  command: string,
  rest: readonly string[] = [],
): Promise<string> => {
  const clusters = await io.client().call('cluster.list')
  const named = clusters.find(({ name }) => name === rest[0])
  if (named !== undefined)
    throw new CliError(2, `an argument is missing after the cluster ${named.name}`, {
      remedy: `See ${command} --help`,
    })
  const [first, ...others] = clusters
  if (first === undefined)
    throw new CliError(1, 'there are no clusters yet', { remedy: 'Create one: drover up root@HOST' })
  if (others.length === 0) return first.name
  throw new CliError(2, `which cluster? There are ${String(others.length + 1)}`, {
    remedy: `Name one, as in: ${command} ${shellLine([first.name, ...rest])}`,
  })
}

/** Takes the place of the cluster's name, so that commander gives each later argument its own parser. */
const OMITTED = '\0'

const startsWithClaim = ([first]: readonly string[]): boolean => first?.includes('/') === true

/**
 * Adds the first argument of a command that only reads or backs up. With only one cluster it can be left out.
 * If other arguments follow it, `isOmittedIn` recognises that.
 */
export const addClusterArgument = (command: Command, io: Io, isOmittedIn = startsWithClaim): Command => {
  const parseOptions = command.parseOptions.bind(command)
  command.parseOptions = (argv) => {
    const { operands, unknown } = parseOptions(argv)
    const isOmitted = command.registeredArguments.length > 1 && isOmittedIn(operands)
    return { operands: isOmitted ? [OMITTED, ...operands] : operands, unknown }
  }
  return command
    .argument('[cluster]', 'name of the cluster (default: the only one)', (text) =>
      text === OMITTED ? undefined : nameArgument(text),
    )
    .hook('preAction', async ({ args, processedArgs }) => {
      processedArgs[0] ??= await fetchOnlyClusterName(io, pathOf(command), args.slice(1))
    })
}
