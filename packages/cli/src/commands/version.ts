import { CliError } from '../cli-error.ts'
import { listContexts } from '../client/contexts.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { ownVersion } from '../version.ts'

/** Returns null only if the user has never logged in. A profile that can't be used is an error. */
const coordinatorUrl = (io: Io): string | null => {
  try {
    return io.profile().url
  } catch (error) {
    if (error instanceof CliError && listContexts().length === 0) return null
    throw error
  }
}

/** `drover version [--client]` */
export const version: CliCommand = (command, io) => {
  command
    .description('show the versions of this command and of the coordinator')
    .option('--client', "don't contact the coordinator")
    .addHelpText('after', '\nFor the hosts and k3s: drover get versions\n\nExample: drover version')
    .action(async (options: { readonly client?: true }) => {
      const client = { version: ownVersion() }
      printResult(io, { client, coordinator: null }, `Client: ${client.version}\n`)
      if (options.client === true) return
      const url = coordinatorUrl(io)
      if (url === null)
        return io.out('Coordinator: none. Set one up with drover up HOST, or use drover login\n')
      const coordinator = { version: (await io.client().call('health.read')).version, url }
      printResult(
        io,
        { client, coordinator },
        `Coordinator: ${sanitizeLine(coordinator.version)} at ${url}\n`,
      )
    })
}
