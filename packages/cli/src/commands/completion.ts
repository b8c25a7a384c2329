import { Argument } from 'commander'
import { sanitizeLine } from '../sanitize-text.ts'
import type { Client } from '../client/client.ts'
import type { CliCommand } from '../command.ts'
import { completeCommandLine, type ResourceNameLookup } from '../completion/complete.ts'
import { COMPLETION_SCRIPTS } from '../completion/scripts.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { outputOption } from '../input/arguments.ts'

/** `drover completion bash|zsh|fish` */
export const completion: CliCommand = (program, io) => {
  program
    .command('completion')
    .description('print the shell script that completes commands and names with Tab')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExample: drover completion bash > ~/.local/share/bash-completion/completions/drover',
    )
    .action((shell: keyof typeof COMPLETION_SCRIPTS) =>
      printResult(io, { shell, script: COMPLETION_SCRIPTS[shell] }, COMPLETION_SCRIPTS[shell]),
    )
}

/**
 * `drover __complete -- WORDS…`: called by the completion scripts. Prints one candidate and its description
 * per line.
 */
export const completeWords: CliCommand = (program, io) => {
  program
    .command('__complete', { hidden: true })
    .argument('[words...]')
    .action(async (words: readonly string[]) => {
      const found = await completeCommandLine(program, words, nameSource(io))
      io.out(found.map(({ word, description }) => `${word}\t${sanitizeLine(description)}\n`).join(''))
    })
}

const NAME_FETCHERS = {
  hosts: async (client: Client) => (await client.call('host.list')).map(({ name }) => name),
  clusters: async (client: Client) => (await client.call('cluster.list')).map(({ name }) => name),
  runs: async (client: Client) => (await client.call('run.list')).map(({ id }) => id),
} as const

const FIRST_ARGUMENT_KINDS: Readonly<Record<string, keyof typeof NAME_FETCHERS>> = {
  status: 'clusters',
  doctor: 'clusters',
  mute: 'clusters',
  unmute: 'clusters',
  kubeconfig: 'clusters',
  restore: 'clusters',
  logs: 'hosts',
  cancel: 'runs',
  retry: 'runs',
}
const SECOND_ARGUMENT_KINDS: Readonly<Record<string, keyof typeof NAME_FETCHERS>> = {
  host: 'hosts',
  cluster: 'clusters',
  run: 'runs',
  now: 'clusters',
  create: 'clusters',
  delete: 'clusters',
  snapshots: 'clusters',
  backups: 'clusters',
  conditions: 'clusters',
}

/**
 * Fetches resource names for completion, or none if the coordinator is unreachable. The routes' response
 * schemas ensure that names contain no shell metacharacters.
 */
const nameSource =
  (io: Io): ResourceNameLookup =>
  async (command, position, before) => {
    const kind = position === 0 ? FIRST_ARGUMENT_KINDS[command] : SECOND_ARGUMENT_KINDS[before[0] ?? '']
    if (kind === undefined) return []
    try {
      return await NAME_FETCHERS[kind](io.client())
    } catch {
      return []
    }
  }
