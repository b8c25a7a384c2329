import { describe, expect, it } from 'vitest'
import { subcommandsOf } from '../../packages/cli/src/command.ts'
import { buildProgram } from '../../packages/cli/src/program.ts'
import type { Io } from '../../packages/cli/src/io.ts'
import { codeBlocksOf, inlineCodeOf, readPages } from './pages.ts'

const never = (): never => {
  throw new Error('no command is carried out here')
}

const noopIo: Io = {
  out: () => undefined,
  err: () => undefined,
  isTerminal: false,
  columns: 0,
  rows: 0,
  now: () => 0,
  profile: never,
  client: never,
  ask: never,
  readInput: never,
  readSecret: never,
  dial: never,
  sleep: never,
}

/** Splits a simple shell command into words, removing quotes and redirections. */
const wordsOf = (command: string): readonly string[] =>
  (command.replaceAll(/\s\d?>\s*\S+/g, '').match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) =>
    word.replaceAll(/^["']|["']$/g, ''),
  )

/** Returns the arguments of each `drover …` call in a shell line, ignoring other pipeline stages and `sudo`. */
const callsOf = (line: string): readonly (readonly string[])[] =>
  line
    .replace(/(?:^|\s)#.*$/, '')
    .split(/\|\|?|&&|;/)
    .map((command) => wordsOf(command.trim()))
    .map((words) => (words[0] === 'sudo' ? words.slice(1) : words))
    .flatMap((words) => (words[0] === 'drover' ? [words.slice(1)] : []))

/** Returns the CLI's parse error for these arguments, or null if they are valid. */
const parseErrorOf = async (args: readonly string[]): Promise<string | null> => {
  const program = await buildProgram(noopIo, args)
  for (const command of subcommandsOf(program)) command.action(() => undefined)
  try {
    await program.parseAsync([...args], { from: 'user' })
    return null
  } catch (error) {
    return `drover ${args.join(' ')}: ${error instanceof Error ? error.message : String(error)}`
  }
}

const documentedCalls = readPages().flatMap((page) =>
  codeBlocksOf(page)
    .filter((block) => block.info === 'sh' || block.info.startsWith('sh '))
    .flatMap((block) =>
      block.body.flatMap((line, at) =>
        callsOf(line).map((args) => ({ at: `${block.page}:${String(block.line + at + 1)}`, args })),
      ),
    ),
)

describe('drover commands in the docs', () => {
  it.each(documentedCalls)('the CLI accepts the command documented at $at: $args', async ({ args }) => {
    expect(await parseErrorOf(args)).toBeNull()
  })

  it('the docs command check finds more than 30 `drover` commands and rejects invalid ones', async () => {
    expect(documentedCalls.length).toBeGreaterThan(30)
    expect(await parseErrorOf(['aply', '-f', 'x'])).toMatch(/unknown command/)
    expect(await parseErrorOf(['apply', '-f', 'x', '--now'])).toMatch(/unknown option/)
    expect(await parseErrorOf(['shutdown'])).toMatch(/missing required argument/)
    expect(await parseErrorOf(['get', 'pods'])).toMatch(/invalid/)
    expect(
      callsOf('sudo drover get hosts > x && ssh h drover-coordinator recover | drover login # drover no'),
    ).toEqual([['get', 'hosts'], ['login']])
  })

  it('every subcommand mentioned in the docs exists', async () => {
    const verbs = new Set(
      (await buildProgram(noopIo)).commands.flatMap((command) => [command.name(), ...command.aliases()]),
    )
    const named = readPages().flatMap((page) =>
      inlineCodeOf(page).flatMap((code) => /^drover ([a-z-]+)/.exec(code)?.[1] ?? []),
    )
    expect(named.filter((verb) => !verbs.has(verb) && !['help', '--help'].includes(verb))).toEqual([])
  })
})
