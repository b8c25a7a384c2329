import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { REMEDIES } from '@drover/protocol'
import { formatRemedies } from '@drover/protocol/health'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { describe, expect, it } from 'vitest'
import { subcommandsOf } from '../../packages/cli/src/command.ts'
import { buildProgram } from '../../packages/cli/src/program.ts'
import { ARGUMENT_PARSERS } from '../../packages/coordinator/src/app/commands/arguments.ts'
import { findCommands, PLACEHOLDER, textsInScript, textsInSource } from './find-commands.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const read = (path: string): string => readFileSync(`${ROOT}${path}`, 'utf8')

/** A value that the user or the program fills in, such as NAME or https://ADDRESS:8443. */
const isPlaceholder = (word: string): boolean => /[A-Z]{2}/.test(word)

/** Runs the CLI's parser and its preAction checks, but no action. Placeholders pass as any value. */
const parseCli = async (args: readonly string[]): Promise<void> => {
  // Only some resource types of `drover get` take a cluster, so `get VALUE CLUSTER` is checked as `get ports
  // CLUSTER`.
  const words =
    args[0] === 'get' && args.length > 2 && isPlaceholder(args[1] ?? '') ? args.with(1, 'ports') : args
  const typed = args.join(' ') === 'help --all' ? ['--help'] : words
  const program = await buildProgram(createFakeIo(), typed)
  for (const command of subcommandsOf(program)) {
    command.action(() => undefined)
    for (const input of [...command.options, ...command.registeredArguments]) {
      const { parseArg } = input
      if (parseArg !== undefined)
        input.argParser((word: string, previous: unknown) =>
          isPlaceholder(word) ? word : parseArg(word, previous),
        )
    }
  }
  await program.parseAsync([...typed], { from: 'user' }).catch((error: { readonly exitCode?: number }) => {
    // --help and --version end the parser with exit code 0.
    if (error.exitCode !== 0) throw error
  })
}

/**
 * Checks the options of `drover-coordinator install` against the `case` arms of install-coordinator.sh, to
 * which it passes them.
 */
const parseInstall = (args: readonly string[]): void => {
  const script = read('deploy/install-coordinator.sh')
  const unknown = args.find((arg) => !script.includes(` ${arg.replace(/=.*/, '=*')}) `))
  if (unknown !== undefined) throw new Error(`unknown option ${unknown}`)
}

const COORDINATOR_PARSERS: Readonly<Record<string, (args: readonly string[]) => unknown>> = {
  ...ARGUMENT_PARSERS,
  install: parseInstall,
  '--help': () => undefined,
  '--version': () => undefined,
}

const parseCoordinator = ([name = '', ...args]: readonly string[]): void => {
  const parse = COORDINATOR_PARSERS[name]
  if (parse === undefined) throw new Error(`unknown command ${name}`)
  parse(args)
}

const parseErrorOf = async ([program, ...args]: readonly string[]): Promise<string | null> => {
  try {
    await (program === 'drover' ? parseCli(args) : parseCoordinator(args))
    return null
  } catch (error) {
    return (error as Error).message
  }
}

const commandsIn = (pattern: string, textsOf: (path: string, source: string) => readonly string[]) =>
  globSync(pattern, { cwd: ROOT, exclude: ['**/*.test.*'] }).flatMap((path) => {
    const source = read(path)
    const found = /drover(?:-coordinator)?\s/.test(source) ? textsOf(path, source).flatMap(findCommands) : []
    return found.map((words) => ({ path, line: words.join(' ') }))
  })

describe('commands that Drover suggests', () => {
  const found = [
    ...commandsIn('packages/*/src/**/*.{ts,tsx}', textsInSource),
    ...commandsIn('deploy/**/*.{sh,yaml}', (_path, source) => textsInScript(source)),
    ...[...REMEDIES].map(([path, { remedy }]) => ({
      path,
      line: formatRemedies([remedy]).replaceAll(/\{\w+\}/g, PLACEHOLDER),
    })),
  ]

  it('every command that Drover suggests in its messages is accepted by the command-line parser', async () => {
    const failures: string[] = []
    for (const [line, places] of Map.groupBy(found, (one) => one.line)) {
      const error = await parseErrorOf(line.split(' '))
      if (error !== null)
        failures.push(`${line}: ${error} (${[...new Set(places.map(({ path }) => path))].join(', ')})`)
    }
    expect(failures).toEqual([])
  })

  it.each([
    'packages/protocol/src/messages/catalog/',
    'packages/protocol/src/errors/',
    'packages/agent/',
    'packages/cli/',
    'packages/coordinator/',
    'packages/dashboard/',
    'deploy/install.sh',
    'deploy/install-coordinator.sh',
    'deploy/prometheus/',
  ])('the search for suggested commands finds at least one in %s', (place) => {
    expect(found.some(({ path }) => path.startsWith(place))).toBe(true)
  })

  it.each([
    ['Run `drover get` to list what exists.', 'missing required argument'],
    ['Run drover get pods, then try again.', 'invalid'],
    ['See drover snapshot delete.', 'which cluster'],
    ['Fix it with drover aply -f SPEC', 'unknown command'],
    ['Fix it with drover apply', 'which spec'],
    ['drover restore NAME', 'which snapshot'],
    ['drover logs HOST --unit etcd shows why', 'invalid'],
    ['drover status --all', 'unknown option'],
    ['sudo drover-coordinator init', '--advertise'],
    ['drover-coordinator rotate ca', 'which key'],
    ['drover-coordinator install --force', 'unknown option'],
    ['drover-coordinator upgrade', 'unknown command'],
  ])('the command-line parser rejects the invalid command suggested in: %s', async (text, error) => {
    expect(await Promise.all(findCommands(text).map(parseErrorOf))).toEqual([expect.stringContaining(error)])
  })

  it('the search for suggested commands covers both branches of a conditional, and skips comments', () => {
    const source = "// drover nothing\nconst next = `drover ${isPaused ? 'resume' : 'retry'} ${id}`"
    expect(textsInSource('a.ts', source).flatMap(findCommands)).toEqual([
      ['drover', 'resume', 'VALUE'],
      ['drover', 'retry', 'VALUE'],
    ])
  })
})
