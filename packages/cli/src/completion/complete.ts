import type { Argument, Command, Option } from 'commander'

/** A word that could be inserted at the cursor, with its description. */
export type CompletionCandidate = { readonly word: string; readonly description: string }

/**
 * Looks up resource names for a positional argument, given the command, the position and the preceding
 * arguments.
 */
export type ResourceNameLookup = (
  command: string,
  position: number,
  before: readonly string[],
) => Promise<readonly string[]>

/**
 * Returns the completions for the last, partly typed word of a command line. `words` excludes the program
 * name.
 */
export const completeCommandLine = async (
  program: Command,
  words: readonly string[],
  names: ResourceNameLookup,
): Promise<readonly CompletionCandidate[]> => {
  const typed = joinEquals(words)
  const [first = '', ...rest] = typed
  const visible = program.commands.filter((command) => !command.name().startsWith('__'))
  if (rest.length === 0)
    return withPrefix(
      first,
      visible.map((command) => ({ word: command.name(), description: command.description() })),
    )
  const command = visible.find((one) => one.name() === first || one.aliases().includes(first))
  if (command === undefined) return []
  return (command.commands.length > 0 ? completeCommandLine : completeInCommand)(command, rest, names)
}

/** Drops the `=` word, because bash splits `--output=j` into `--output`, `=` and `j`. */
const joinEquals = (words: readonly string[]): readonly string[] =>
  words.filter((word, index) => !(word === '=' && /^--[a-z]/.test(words[index - 1] ?? '')))

const completeInCommand = async (
  command: Command,
  words: readonly string[],
  names: ResourceNameLookup,
): Promise<readonly CompletionCandidate[]> => {
  const last = words.at(-1) ?? ''
  const before = words.slice(0, -1)
  const waiting = optionOf(command, before.at(-1) ?? '')
  if (waiting?.required === true) return withPrefix(last, choices(waiting))
  if (/^--[a-z-]+=/.test(last)) return valueAfterEquals(command, last)
  if (last.startsWith('-'))
    return withPrefix(
      last,
      command.options
        .filter((option) => !option.hidden)
        .map((option) => ({ word: option.long ?? option.flags, description: option.description })),
    )
  const given = positional(command, before)
  const argument = command.registeredArguments[given.length]
  if (argument === undefined) return []
  const listed = choices(argument)
  if (listed.length > 0) return withPrefix(last, listed)
  return withPrefix(
    last,
    (await names(command.name(), given.length, given)).map((word) => ({ word, description: '' })),
  )
}

const valueAfterEquals = (command: Command, last: string): readonly CompletionCandidate[] => {
  const at = last.indexOf('=')
  const option = optionOf(command, last.slice(0, at))
  return option === undefined ? [] : withPrefix(last.slice(at + 1), choices(option))
}

const optionOf = (command: Command, word: string): Option | undefined =>
  command.options.find((option) => option.long === word || option.short === word)

const positional = (command: Command, words: readonly string[]): readonly string[] =>
  words.filter(
    (word, index) => !word.startsWith('-') && optionOf(command, words[index - 1] ?? '')?.required !== true,
  )

const choices = ({ argChoices }: Option | Argument): readonly CompletionCandidate[] =>
  (argChoices ?? []).map((word) => ({ word, description: '' }))

const withPrefix = (typed: string, all: readonly CompletionCandidate[]): readonly CompletionCandidate[] =>
  all.filter(({ word }) => word.startsWith(typed))
