import { type Command, Help } from 'commander'
import { type CliCommand, type CommandEntry, pathOf, subcommandsOf } from './command.ts'
import { COMMANDS, FOOTER_COMMANDS, INTERNAL_COMMANDS, SHORT_FORMS } from './commands/index.ts'
import type { Io } from './io.ts'

const DESCRIPTION = `Turns bare Linux hosts into highly available k3s clusters and keeps them healthy.

Quick start:
  drover up root@a root@b root@c   # set up a cluster over ssh
  kubectl get nodes                # use it
  drover status                    # check its health
  drover apply -f home.yaml        # change it, after editing its spec`

const FOOTER = `
For a command's options and an example: drover COMMAND --help
Many commands have a short form: drover drain NAME, for drover host drain NAME
For Tab completion: drover completion --help. For the versions: drover version
For scripts, add -o json. Exit codes: 0 done, 1 failed, 2 usage, 3 waiting for approval, refused or unhealthy.`

/** Adds a line to a command's own help page, but not to its line in a list of commands. */
const addNote = (command: Command, note: string): Command =>
  command
    .summary(command.summary() || command.description())
    .description(`${command.description()}\n\n${note}`)

type Tree = {
  readonly program: Command
  readonly io: Io
  /**
   * The top-level command whose code is loaded. Other commands get only a name and a summary. Null loads all
   * commands, and an empty string loads none.
   */
  readonly selected: string | null
}

const firstWordOf = (words: string): string => words.split(' ')[0] ?? ''

const TOP_LEVEL_NAMES = new Set([
  ...[...Object.values(COMMANDS), FOOTER_COMMANDS, INTERNAL_COMMANDS].flatMap(Object.keys),
  ...SHORT_FORMS.map(({ short }) => firstWordOf(short)),
])

/**
 * Returns the top-level command to load. Returns null for an alias, a typo or any other word that can be
 * resolved only with all commands loaded.
 */
const selectCommand = ([first, ...rest]: readonly string[]): string | null => {
  if (first === undefined || (rest.length === 0 && ['--help', '-h', '--version', '-V'].includes(first)))
    return ''
  if (first === '--context' || first === '__complete') return selectCommand(rest.slice(1))
  return TOP_LEVEL_NAMES.has(first) ? first : null
}

/**
 * Adds a grouped command's short form as a hidden top-level command. The help of each form mentions the other
 * form.
 */
const addShortForm = (
  { program, io }: Tree,
  grouped: Command,
  { short, define }: { readonly short: string; readonly define: CliCommand | undefined },
): void => {
  const command = program.command(firstWordOf(short), { hidden: true }).summary(grouped.summary())
  define?.(command, io)
  addNote(command, `Short for: ${pathOf(grouped)}`)
  for (const one of [grouped, ...subcommandsOf(grouped)])
    addNote(one, `Short form: ${pathOf(one).replace(pathOf(grouped), `drover ${short}`)}`)
}

const defineEntry = async (tree: Tree, command: Command, entry: CommandEntry): Promise<void> => {
  const { summary, load, short, subcommands = {} } = entry
  const names = [pathOf(command).split(' ')[1], ...(short === undefined ? [] : [firstWordOf(short)])]
  const define = tree.selected === null || names.includes(tree.selected) ? await load?.() : undefined
  command.summary(summary).description(summary)
  define?.(command, tree.io)
  for (const [name, inner] of Object.entries(subcommands))
    await defineEntry(tree, command.command(name), inner)
  if (short !== undefined) addShortForm(tree, command, { short, define })
  if (load !== undefined) return
  // The help is configured last, because subcommands added afterwards would inherit the settings.
  command
    .configureHelp({ subcommandTerm: (one) => one.name() })
    .addHelpText('after', `\nFor a command's options and an example: ${pathOf(command)} COMMAND --help`)
}

/** Commander suggests only "visible" commands for a typo, so the hidden ones are left out when formatting. */
const MAIN_HELP: Partial<Help> = {
  subcommandTerm: (command) => command.name(),
  visibleCommands: ({ commands }) => commands.filter((one) => !one.name().startsWith('__')),
  formatHelp: (program, helper) => {
    const visibleCommands = (): Command[] => program.commands.filter((one) => one.helpGroup() !== '')
    return new Help().formatHelp(program, Object.assign(helper, { visibleCommands }))
  },
}

/** Adds all commands, their short forms and the main help page. With `argv`, it loads only what those need. */
export const addCommands = async (program: Command, io: Io, argv?: readonly string[]): Promise<void> => {
  const tree = { program, io, selected: argv === undefined ? null : selectCommand(argv) }
  for (const [heading, entries] of Object.entries(COMMANDS))
    for (const [name, entry] of Object.entries(entries))
      await defineEntry(tree, program.command(name).helpGroup(heading), entry)
  for (const [name, entry] of Object.entries(FOOTER_COMMANDS))
    await defineEntry(tree, program.command(name), entry)
  for (const [name, load] of Object.entries(INTERNAL_COMMANDS))
    if (argv?.includes(name) ?? true) (await load())(program.command(name, { hidden: true }), io)
  program.description(DESCRIPTION).addHelpText('after', FOOTER).configureHelp(MAIN_HELP)
}
