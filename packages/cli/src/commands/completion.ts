import { Argument } from 'commander'
import { sanitizeLine } from '../sanitize-text.ts'
import type { CliCommand } from '../command.ts'
import { completeCommandLine } from '../completion/complete.ts'
import { createNameLookup } from '../completion/names.ts'
import { printResult } from '../output.ts'

/**
 * The tab completion script for each shell. The scripts call `drover __complete` and never evaluate typed
 * text.
 */
export const COMPLETION_SCRIPTS: Readonly<Record<'bash' | 'zsh' | 'fish', string>> = {
  bash: String.raw`# Load it: source <(drover completion bash)
_drover() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do COMPREPLY+=("${'$'}{line%%$'\t'*}"); done < <(drover __complete -- "${'$'}{COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _drover drover
`,
  zsh: String.raw`#compdef drover
# Load it: source <(drover completion zsh)
_drover() {
  local -a found
  local line
  for line in "${'$'}{(@f)$(drover __complete -- "${'$'}{(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    [[ -n $line ]] && found+=("${'$'}{${'$'}{line%%$'\t'*}//:/\\:}:${'$'}{line#*$'\t'}")
  done
  _describe drover found || _files
}
compdef _drover drover
`,
  fish: String.raw`# Load it: drover completion fish | source
complete -c drover -f -a '(set -l t (commandline -opc); drover __complete -- $t[2..] (commandline -ct))'
`,
}

/** `drover completion bash|zsh|fish` */
export const completion: CliCommand = (command, io) => {
  command
    .description('print the shell script that completes commands and names with Tab')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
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
export const complete: CliCommand = (command, io) => {
  command.argument('[words...]').action(async (words: readonly string[]) => {
    const found = await completeCommandLine(command.parent ?? command, words, createNameLookup(io))
    io.out(found.map(({ word, description }) => `${word}\t${sanitizeLine(description)}\n`).join(''))
  })
}
