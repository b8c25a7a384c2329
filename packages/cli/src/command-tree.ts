import { type Command, Help } from 'commander'
import { type CommandEntry, pathOf } from './command.ts'
import { COMMANDS, EVERYDAY_COMMANDS, FOOTER_COMMANDS, INTERNAL_COMMANDS } from './commands/index.ts'
import type { Io } from './io.ts'

const SUMMARY = 'Turns bare Linux hosts into k3s clusters, and keeps them healthy.'

const DESCRIPTION = `${SUMMARY}

Quick start:
  drover up root@a root@b root@c   # set up a cluster over ssh
  kubectl get nodes                # use it
  drover status                    # check its health
  drover apply -f home.yaml        # change it, after editing its spec`

const FOOTER = `
For a command's options and an example: drover COMMAND --help
For Tab completion: drover completion --help. For the versions: drover version
For scripts, add -o json. Exit codes: 0 done, 1 failed, 2 usage, 3 waiting for approval, refused or unhealthy.`

type Tree = {
  readonly io: Io
  /**
   * The top-level command whose code is loaded. Other commands get only a name and a summary. Null loads all
   * commands, and an empty string loads none.
   */
  readonly selected: string | null
}

const TOP_LEVEL_NAMES = new Set(
  [...Object.values(COMMANDS), FOOTER_COMMANDS, INTERNAL_COMMANDS].flatMap(Object.keys),
)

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

const defineEntry = async (tree: Tree, command: Command, entry: CommandEntry): Promise<void> => {
  const { summary, load, subcommands = {} } = entry
  const isSelected = tree.selected === null || tree.selected === pathOf(command).split(' ')[1]
  const define = isSelected ? await load?.() : undefined
  command.summary(summary).description(summary)
  define?.(command, tree.io)
  for (const [name, inner] of Object.entries(subcommands))
    await defineEntry(tree, command.command(name), inner)
  if (load !== undefined) return
  // The help is configured last, because subcommands added afterwards would inherit the settings.
  command
    .configureHelp({ subcommandTerm: (one) => one.name() })
    .addHelpText('after', `\nFor a command's options and an example: ${pathOf(command)} COMMAND --help`)
}

const termOf = (command: Command): string =>
  [command.name(), COMMANDS[command.helpGroup()]?.[command.name()]?.noun ?? []].flat().join(' ')

const formatShortHelp = ({ commands }: Command): string => {
  const listed = EVERYDAY_COMMANDS.flatMap((name) => commands.filter((one) => one.name() === name))
  const width = Math.max(...listed.map((one) => termOf(one).length))
  return `Usage: drover COMMAND [options]
${SUMMARY}

${listed.map((one) => `  ${termOf(one).padEnd(width)}  ${one.summary()}`).join('\n')}

Quick start:  drover up root@a root@b root@c
Details:      drover COMMAND --help
All commands: drover help --all
`
}

const formatFullHelp: Help['formatHelp'] = (program, helper) => {
  const visibleCommands = (): Command[] => program.commands.filter((one) => one.helpGroup() !== '')
  return `${new Help().formatHelp(program, Object.assign(helper, { visibleCommands }))}${FOOTER}\n`
}

/** Commander suggests only "visible" commands for a typo, so the hidden ones are left out when formatting. */
const mainHelpFor = (argv: readonly string[] = []): Partial<Help> => ({
  subcommandTerm: termOf,
  visibleCommands: ({ commands }) => commands.filter((one) => !one.name().startsWith('__')),
  formatHelp: argv.includes('--all') ? formatFullHelp : formatShortHelp,
})

/** Adds all commands and the main help page. With `argv`, it loads only what those need. */
export const addCommands = async (program: Command, io: Io, argv?: readonly string[]): Promise<void> => {
  const tree = { io, selected: argv === undefined ? null : selectCommand(argv) }
  for (const [heading, entries] of Object.entries(COMMANDS))
    for (const [name, entry] of Object.entries(entries))
      await defineEntry(tree, program.command(name).helpGroup(heading), entry)
  for (const [name, entry] of Object.entries(FOOTER_COMMANDS))
    await defineEntry(tree, program.command(name), entry)
  for (const [name, load] of Object.entries(INTERNAL_COMMANDS))
    if (argv?.includes(name) ?? true) (await load())(program.command(name, { hidden: true }), io)
  program.description(DESCRIPTION).configureHelp(mainHelpFor(argv))
}
