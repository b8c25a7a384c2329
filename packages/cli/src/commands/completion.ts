import { Argument } from 'commander'
import { sanitizeLine } from '../sanitize-text.ts'
import type { CliCommand } from '../command.ts'
import { completeCommandLine } from '../completion/complete.ts'
import { createNameLookup } from '../completion/names.ts'
import { COMPLETION_SCRIPTS } from '../completion/scripts.ts'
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
      const found = await completeCommandLine(program, words, createNameLookup(io))
      io.out(found.map(({ word, description }) => `${word}\t${sanitizeLine(description)}\n`).join(''))
    })
}
