import { type Command, Help } from 'commander'
import { type CommandEntry, pathOf, subcommandsOf } from './command.ts'
import { addCompleteCommand } from './commands/completion.ts'
import { COMMANDS, FOOTER_COMMANDS } from './commands/index.ts'
import { addKubectlPluginCommands } from './commands/kubectl-plugin.ts'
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

/** Defines a grouped command again as a hidden top-level one, and names each form in the other's help. */
const addShortForm = (
  program: Command,
  grouped: Command,
  { short, define, io }: CommandEntry & { readonly io: Io },
): void => {
  if (short === undefined) return
  const [name = ''] = short.split(' ')
  const command = program.command(name, { hidden: true }).summary(grouped.summary())
  define?.(command, io)
  addNote(command, `Short for: ${pathOf(grouped)}`)
  for (const one of [grouped, ...subcommandsOf(grouped)])
    addNote(one, `Short form: ${pathOf(one).replace(pathOf(grouped), `drover ${short}`)}`)
}

const defineEntry = (program: Command, command: Command, entry: CommandEntry & { readonly io: Io }): void => {
  const { summary, define, subcommands = {}, io } = entry
  command.summary(summary).description(summary)
  define?.(command, io)
  for (const [name, inner] of Object.entries(subcommands))
    defineEntry(program, command.command(name), { ...inner, io })
  addShortForm(program, command, entry)
  if (define !== undefined) return
  // This comes last, because subcommands would inherit it.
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

/** Adds all commands, their short forms and the main help page. */
export const addCommands = (program: Command, io: Io): void => {
  for (const [heading, entries] of Object.entries(COMMANDS))
    for (const [name, entry] of Object.entries(entries))
      defineEntry(program, program.command(name).helpGroup(heading), { ...entry, io })
  for (const [name, entry] of Object.entries(FOOTER_COMMANDS))
    defineEntry(program, program.command(name), { ...entry, io })
  addCompleteCommand(program, io)
  addKubectlPluginCommands(program, io)
  program.description(DESCRIPTION).addHelpText('after', FOOTER).configureHelp(MAIN_HELP)
}
