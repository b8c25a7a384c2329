import type { Argument, Command, Option } from 'commander'

/** A word that could be inserted at the cursor, with its description. */
export type CompletionCandidate = { readonly word: string; readonly description: string }

/**
 * Looks up resource names for an argument or option, given the command, the argument's or option's name, and
 * the preceding arguments.
 */
export type ResourceNameLookup = (
  command: string,
  placeholder: string,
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
  if (first === '--context' && rest.length > 1) return completeCommandLine(program, rest.slice(1), names)
  if (first.startsWith('-')) return completeInCommand(program, typed, names)
  if (rest.length === 0) return completeCommandName(visible, first)
  const command = visible.find((one) => one.name() === first || one.aliases().includes(first))
  if (command === undefined) return []
  return (command.commands.length > 0 ? completeCommandLine : completeInCommand)(command, rest, names)
}

const completeCommandName = (commands: readonly Command[], typed: string): readonly CompletionCandidate[] =>
  withPrefix(
    typed,
    commands.flatMap((command) =>
      [command.name(), ...command.aliases().filter(() => !command.name().startsWith(typed))].map((word) => ({
        word,
        description: command.summary() || command.description(),
      })),
    ),
  )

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
  const valuesOf = async (input: Option | Argument, given: readonly string[]) =>
    input.argChoices === undefined
      ? withPrefix(last, candidates(await names(command.name(), input.name(), given)))
      : completeChoice(input, last)
  if (waiting?.required === true) return valuesOf(waiting, [])
  if (/^--[a-z-]+=/.test(last)) return valueAfterEquals(command, last)
  if (last.startsWith('-'))
    return withPrefix(
      last,
      command.options
        .filter((option) => !option.hidden || option.long === '--context')
        .map((option) => ({ word: option.long ?? option.flags, description: option.description })),
    )
  const given = positional(command, before)
  const argument = command.registeredArguments.find(({ variadic }, at) => at === given.length || variadic)
  return argument === undefined ? [] : valuesOf(argument, given)
}

/** Offers `nodes` only where it is accepted and nothing else fits, so that the usual list has no duplicates. */
const completeChoice = (input: Option | Argument, typed: string): readonly CompletionCandidate[] => {
  const found = withPrefix(typed, choices(input))
  return found.length === 0 && input.argChoices?.includes('hosts') === true
    ? withPrefix(typed, candidates(['nodes']))
    : found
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

const candidates = (words: readonly string[]): readonly CompletionCandidate[] =>
  words.map((word) => ({ word, description: '' }))

const choices = ({ argChoices = [] }: Option | Argument): readonly CompletionCandidate[] =>
  candidates(argChoices)

const withPrefix = (typed: string, all: readonly CompletionCandidate[]): readonly CompletionCandidate[] =>
  all.filter(({ word }) => word.startsWith(typed))
