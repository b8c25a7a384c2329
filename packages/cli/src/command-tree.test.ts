import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import type { Command } from 'commander'
import { describe, expect, it } from 'vitest'
import { isRestoreGuess } from './command-hints.ts'
import { pathOf, subcommandsOf } from './command.ts'
import { COMMANDS } from './commands/index.ts'
import { buildProgram } from './program.ts'

const io = createFakeIo({ columns: 200 })
const program = await buildProgram(io)
const commands = subcommandsOf(program).filter((command) => !command.name().startsWith('__'))

/** Returns the arguments of each `drover` command among a help page's examples. */
const examplesOf = (command: Command): readonly (readonly string[])[] => {
  const printed = io.said.out.length
  command.outputHelp()
  const [, examples = ''] = /^Examples?:([^]*)/m.exec(io.said.out.slice(printed)) ?? []
  return [...examples.matchAll(/(?:^|\||&&)\s*(?:sudo )?drover ([^|&>#\n]*)/gm)].map(([, line = '']) =>
    (line.replace('PUBLIC-KEY', `age1${'q'.repeat(58)}`).match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) =>
      word.replaceAll(/^["']|["']$/g, ''),
    ),
  )
}

/** Parses a command line without running it, and returns the command that it selects or the error. */
const parse = async (args: readonly string[]): Promise<string> => {
  const parser = await buildProgram(createFakeIo(), args)
  let selected = ''
  for (const command of subcommandsOf(parser)) command.action(() => void (selected = pathOf(command)))
  return parser.parseAsync([...args], { from: 'user' }).then(
    () => selected,
    (error: Error) => `error in ${args.join(' ')}: ${error.message}`,
  )
}

describe('every command', () => {
  it('takes -o json', () => {
    const lacking = commands
      .filter((command) => command.commands.length === 0 || command.registeredArguments.length > 0)
      .filter(
        ({ options }) =>
          !options.some(({ short, argChoices }) => short === '-o' && argChoices?.includes('json')),
      )
    expect(lacking.map(pathOf)).toEqual([])
  })

  it('takes both -y and --wait, if it asks for confirmation or starts lasting work', () => {
    const pathsWith = (flags: string) =>
      commands.filter(({ options }) => options.some((option) => option.flags === flags)).map(pathOf)
    expect(pathsWith('--wait')).toEqual(pathsWith('-y, --yes'))
    expect(pathsWith('--wait')).toEqual(
      expect.arrayContaining(
        [
          'up',
          'apply',
          'approve',
          'delete',
          'snapshot',
          'restore',
          'retry',
          'rollout approve',
          'add host',
          'declare-off',
          'upgrade coordinator',
          'coordinator restore',
          'backup verify',
          'backup prune',
          'volume backup',
          'volume delete-backups',
        ].map((path) => `drover ${path}`),
      ),
    )
  })

  it.each([
    [/-y\b|--yes/, '-y, --yes'],
    [/--wait\b|--no-wait/, '--wait'],
    [/--recovery|--key\b/, '--recovery-key-file <file>'],
  ])('spells the option for %s as %s', (pattern, flags) => {
    const spellings = commands.flatMap(({ options }) => options.map((option) => option.flags))
    expect([...new Set(spellings.filter((one) => pattern.test(one)))]).toEqual([flags])
  })

  it('prints JSON through output.ts, because io.out is standard error with -o json', async () => {
    const files = globSync('**/*.ts', { cwd: import.meta.dirname, exclude: ['**/*.test.ts'] })
    const offenders = files.filter((file) =>
      /\bio\.out\((?:[^\n]*|\n[^\n]*)(?:\bjsonText\(|\bjsonLine\(|'json')/.test(
        readFileSync(join(import.meta.dirname, file), 'utf8'),
      ),
    )
    expect(offenders).toEqual([])
  })

  it('is under a heading of the main help, or in its footer', () => {
    const others = commands.filter((command) => command.parent === program && command.helpGroup() === '')
    expect(others.map((command) => command.name())).toEqual(['completion', 'version'])
  })

  it('has an example of itself, and all its examples parse', async () => {
    const faults: string[] = []
    const groups = Object.values(COMMANDS)
      .flatMap((entries) => Object.entries(entries))
      .flatMap(([name, { load }]) => (load === undefined ? [`drover ${name}`] : []))
    for (const command of commands.filter((one) => !groups.includes(pathOf(one)))) {
      const selected = await Promise.all(examplesOf(command).map(parse))
      faults.push(...selected.filter((one) => one.startsWith('error')))
      if (!selected.some((one) => `${one} `.startsWith(`${pathOf(command)} `)))
        faults.push(`${pathOf(command)} has none`)
    }
    expect(faults).toEqual([])
  })

  it('has one line in help --all on 80 columns, after a quick start that begins with drover up', async () => {
    const { out } = (await runCliCommand(['help', '--all'], { columns: 80 })).said
    const groups = out.slice(out.indexOf('Get started:'), out.indexOf("For a command's options"))
    expect(out).toMatch(/Quick start:\n {2}drover up /)
    expect(groups.split('\n').filter((line) => line.startsWith(' '))).toHaveLength(
      Object.values(COMMANDS).flatMap(Object.keys).length,
    )
  })
})

it('a command that is loaded on demand has the same help as in the complete program', async () => {
  const helpOf = (parser: Command, words: readonly string[]) => {
    const command = [parser, ...subcommandsOf(parser)].find(
      (one) => pathOf(one) === ['drover', ...words].join(' '),
    )
    return command?.helpInformation()
  }
  for (const command of [program, ...commands]) {
    const words = pathOf(command).split(' ').slice(1)
    expect(helpOf(await buildProgram(io, [...words, '--help']), words)).toBe(command.helpInformation())
  }
})

it.each([
  [['--help'], []],
  [['status', 'home'], ['status']],
  [['--context', 'up', 'drain', 'one'], ['drain']],
  [
    ['__complete', '--', 'get', 'ho'],
    ['get', '__complete'],
  ],
])('%j loads only %j', async (argv, names) => {
  const { commands: all } = await buildProgram(io, argv)
  expect(all.filter((one) => one.registeredArguments.length > 0).map((one) => one.name())).toEqual(names)
})

it('the main help fits on a screen of 80 by 24, and points to the rest', async () => {
  const lines = (await runCliCommand(['--help'], { columns: 80 })).said.out.trimEnd().split('\n')
  expect(lines.filter((line) => line.startsWith('  '))).toHaveLength(15)
  expect(lines.length).toBeLessThan(24)
  expect(lines.filter((line) => line.length > 80)).toEqual([])
  expect(lines.at(-1)).toContain('drover help --all')
})

it.each([
  'restore',
  'restore home',
  'recover',
  'recover home',
  'backup restore home',
  'snapshot restore home',
  'restore volume home shop/db',
  'restore coordinator',
  'etcd restore',
])('drover %s asks what was lost', async (line) => {
  const { code, said } = await runCliCommand(line.split(' '))
  expect([code, said.err]).toEqual([2, expect.stringMatching(/What have you lost\?[^]*drover restore-site/)])
})

it.each([
  'restore site --latest',
  'status restore',
  'volume restore home a/b',
  'help restore',
  'restore --help',
])('drover %s is no guess', (line) => expect(isRestoreGuess(line.split(' '))).toBe(false))
