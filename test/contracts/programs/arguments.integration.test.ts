import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runProgram } from '../../../packages/coordinator/src/app/program.ts'
import { buildProgram } from '../../../packages/cli/src/program.ts'
import { createFakeIo } from '../../kit/cli/fake-io.ts'
import { runCliCommand } from '../../kit/cli/run-command.ts'

const agent = join(import.meta.dirname, '../../../packages/agent/src')
const root = mkdtempSync(join(tmpdir(), 'drover-arguments-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

type ProgramResult = { readonly code: number; readonly out: string; readonly err: string }
type Start = (args: readonly string[]) => Promise<ProgramResult>

const coordinator: Start = async (args) => {
  const message = { out: '', err: '' }
  const code = await runProgram(args, {
    here: root,
    root,
    version: '0.1.0',
    serve: () => Promise.reject(new Error('nothing is served here')),
    out: (text) => void (message.out += text),
    err: (text) => void (message.err += text),
    ask: async () => null,
    askSecret: async () => null,
    readInput: async () => new Uint8Array(),
  })
  return { code, ...message }
}
const asProcess =
  (program: string): Start =>
  async (args) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(agent, program), ...args], {
      encoding: 'utf8',
    })
    return { code: status ?? 1, out: stdout, err: stderr }
  }
const PROGRAMS = {
  'drover-coordinator': coordinator,
  'agent.cjs': asProcess('main.ts'),
  'children.cjs': asProcess('children.ts'),
} as const

/** Maps each file in the coordinator's data directory to its modification time and content hash. */
const filesOf = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [
        path,
        `${String(statSync(path).mtimeMs)} ${createHash('sha256').update(readFileSync(path)).digest('hex')}`,
      ]),
  )

beforeAll(async () => {
  await coordinator(['init', '--advertise', 'https://127.0.0.1:8443'])
})

type Case = { readonly program: keyof typeof PROGRAMS; readonly args: readonly string[] }
const help = (program: Case['program'], words: readonly string[]): readonly Case[] =>
  words.map((word) => ({ program, args: [word, '--help'] }))

const INVALID_COMMANDS: readonly (readonly [Case['program'], string])[] = [
  ...['serve', 'install', 'init', 'recover', 'backup one.db', 'restore one.db', 'promote'].map(
    (command) => ['drover-coordinator', `${command} --nonsense`] as const,
  ),
  ['drover-coordinator', 'serve word'],
  ['drover-coordinator', 'promote word'],
  ['drover-coordinator', 'init --advertise https://127.0.0.1:8443 --role viewer'],
  ['drover-coordinator', 'init --advertise https://127.0.0.1:8443 --owner a --owner b'],
  ['drover-coordinator', 'recover --role king'],
  ['drover-coordinator', 'recover --role viewer --role admin'],
  ['drover-coordinator', 'recover --owner'],
  ['drover-coordinator', 'recover word'],
  ['drover-coordinator', 'backup'],
  ['drover-coordinator', 'backup one.db two.db'],
  ['drover-coordinator', 'backup one.db --role viewer'],
  ['drover-coordinator', 'restore'],
  ['drover-coordinator', 'restore no-such-file.db'],
  ['drover-coordinator', 'restore one.db two.db'],
  ['drover-coordinator', 'restore one.db --key key'],
  ['drover-coordinator', 'restore --key no-such-file'],
  ['drover-coordinator', 'export'],
  ['agent.cjs', 'run --nonsense'],
  ['children.cjs', 'run-step --nonsense'],
  ['children.cjs', 'due --nonsense'],
  ['children.cjs', 'inventory --nonsense'],
]

const cli = await buildProgram(createFakeIo())

describe('--help and invalid arguments have no side effects', () => {
  it('the data directory that the "changes no files" tests compare has more than five files', () =>
    expect(Object.keys(filesOf()).length).toBeGreaterThan(5))

  it.each([
    ...help('drover-coordinator', ['serve', 'install', 'init', 'recover', 'backup', 'restore', 'promote']),
    ...help('agent.cjs', ['run']),
    ...help('children.cjs', ['run-step', 'due', 'inventory']),
  ])('$program $args prints help and changes no files', async ({ program, args }) => {
    const before = filesOf()
    const { code, out, err } = await PROGRAMS[program](args)
    expect([code, out === '', err]).toEqual([0, false, ''])
    expect(filesOf()).toEqual(before)
  })

  it.each(INVALID_COMMANDS)('%s %s fails with a usage error and changes no files', async (program, line) => {
    const before = filesOf()
    const { code, out, err } = await PROGRAMS[program](line.split(' '))
    expect([code === 0, out, err === '']).toEqual([false, '', false])
    expect(err).not.toMatch(/^ +at /m)
    expect(filesOf()).toEqual(before)
  })

  const commands = cli.commands.filter((command) => !command.name().startsWith('__'))
  const lines = commands.flatMap((command) => {
    const [first, ...more] = command.registeredArguments.filter(({ required }) => required)
    const firsts = first === undefined ? [[]] : (first.argChoices ?? ['x']).map((word) => [word])
    return firsts.map((words) => ({ command, line: [command.name(), ...words, ...more.map(() => 'x')] }))
  })
  it('the argument tests cover more than 35 `drover` command lines', () =>
    expect(lines.length).toBeGreaterThan(35))
  it.each(lines.map(({ command, line }) => ({ name: line.join(' '), command, line })))(
    'drover $name sends no request for --help, an unknown flag or a repeated flag',
    async ({ command, line }) => {
      const values = command.options.filter(
        ({ required, variadic, defaultValue }) => required && !variadic && !Array.isArray(defaultValue),
      )
      const wrong = [
        ['--nonsense'],
        ...values.map(({ long, argChoices: [a = 'a', b = 'b'] = [] }) => [String(long), a, String(long), b]),
      ]
      for (const rest of wrong) {
        const { code, sent, said: message } = await runCliCommand([...line, ...rest])
        expect({ rest, code, sent, out: message.out }).toEqual({ rest, code: 2, sent: [], out: '' })
      }
      expect(await runCliCommand([...line, '--help'])).toMatchObject({ code: 0, sent: [] })
    },
  )
})
