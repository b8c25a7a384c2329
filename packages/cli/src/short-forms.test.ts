import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_HOST, SAMPLE_PLAN, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import type { Command } from 'commander'
import { afterEach, expect, it, vi } from 'vitest'
import { CliError } from './cli-error.ts'
import { subcommandsOf } from './command.ts'
import { SHORT_FORMS } from './commands/index.ts'
import { buildProgram } from './program.ts'

afterEach(() => void vi.unstubAllEnvs())

/** For each short form: its arguments, and the exit code with the responses below. */
const CASES: Readonly<Record<string, readonly [args: string, code: number]>> = {
  validate: ['-f /nowhere/home.yaml', 1],
  render: ['-f /nowhere/shops.yaml', 2],
  schema: ['', 0],
  ssh: ['--stdio node-1', 2],
  'add host': ['bad;host', 2],
  'join-command': ['--count 2', 1],
  'label host': ['node-1 site=cellar', 0],
  drain: ['node-1', 1],
  uncordon: ['home', 1],
  'declare-off': ['node-1', 1],
  shutdown: ['home', 1],
  reboot: ['node-1 --no-drain', 1],
  'replace host': ['node-1 --with node-4', 3],
  adopt: ['home --from node-1', 1],
  'release cluster': ['home --without node-2', 3],
  etcd: ['status key', 1],
  rotate: ['certificates plan', 1],
  pause: [SAMPLE_RUN.id, 0],
  resume: [SAMPLE_RUN.id, 0],
  cancel: [SAMPLE_RUN.id, 0],
  retry: [`${SAMPLE_RUN.id} --force-drain node-1`, 0],
  'release-key': ['show', 1],
  notify: ['remove phone', 1],
  mute: ['home DiskAvailable --reason repair', 1],
  unmute: ['home DiskAvailable', 1],
  init: ['', 2],
  'restore-site': ['node-1 --from /nowhere --workloads', 2],
  recovery: ['lost node-1', 1],
  audit: ['verify', 1],
  'api-level': ['2', 1],
  bundle: ['-f /nowhere/home.yaml', 2],
  artifacts: ['list', 0],
}

const RESPONSES: readonly (readonly [RegExp, unknown])[] = [
  [/^GET .*\/hosts(?:\?.*)?$/, [SAMPLE_HOST]],
  [/^GET .*\/hosts\/node-1$/, { ...SAMPLE_HOST, cluster: null }],
  [/^GET .*\/artifacts$/, []],
  [/\/runs\//, SAMPLE_RUN],
  [/\/labels$/, { host: 'node-1', labels: { site: 'cellar' }, changed: ['site'], clusters: [] }],
  [/\/replace|^(?!GET).*\/home(?:\/delet\w+)?$/, SAMPLE_PLAN],
]
const answers = new Proxy(
  {},
  {
    get: (_, request: string) =>
      RESPONSES.find(([pattern]) => pattern.test(request))?.[1] ?? new CliError(1, `refused: ${request}`),
  },
)

const run = async (line: string) => {
  const { code, sent, bodies, said } = await runCliCommand(line.split(/ +/), { answers })
  return { code, sent, bodies, ...said }
}

it.each(SHORT_FORMS)(
  '`drover $grouped` and `drover $short` give the same requests, JSON and exit code',
  async ({ grouped, short }) => {
    vi.stubEnv('DROVER_RELEASE_KEY_FILE', '/nowhere/release-key')
    const [args, code] = CASES[short] ?? []
    const long = await run(`${grouped} ${args} -o json`)
    const brief = await run(`${short} ${args} -o json`)
    expect(long).toEqual(brief)
    expect(long).toMatchObject({ code })
    expect(long.err).not.toContain('see --help')
    expect(code === 0 ? JSON.parse(long.out) : {}).toBeTypeOf('object')
  },
)

const program = await buildProgram(createFakeIo())

/** Returns the arguments and options of a command and its subcommands, without a noun that is an argument. */
const interfaceOf = (line: string): unknown => {
  let command: Command = program
  let skipped: number = 0
  for (const word of line.split(' ')) {
    const inner = command.commands.find((one) => one.name() === word)
    if (inner === undefined) skipped += 1
    else command = inner
  }
  return [command, ...subcommandsOf(command)].map(({ registeredArguments, options }) =>
    JSON.stringify([registeredArguments.slice(skipped), options]),
  )
}

it.each(SHORT_FORMS)('`drover $grouped` has the arguments and options of `drover $short`', (form) => {
  expect(interfaceOf(form.grouped)).toEqual(interfaceOf(form.short))
})

it("each form's help names the other form, and the main help says that there are short forms", async () => {
  for (const { grouped, short } of SHORT_FORMS) {
    expect((await run(`${grouped} --help`)).out).toContain(`Short form: drover ${short}\n`)
    expect((await run(`help ${short}`)).out).toContain(`Short for: drover ${grouped}\n`)
  }
  expect((await run('cluster etcd defrag --help')).out).toContain('Short form: drover etcd defrag\n')
  expect((await run('--help')).out).toMatch(/short form.* drover drain /)
})

it.each([
  ['drian', 'drain'],
  ['hots', 'host'],
  ['host drian', 'drain'],
  ['verison', 'version'],
])('the typo `drover %s` gets the suggestion %s', async (line, meant) => {
  const { code, err } = await run(line)
  expect([code, err]).toEqual([2, expect.stringContaining(`Did you mean ${meant}?`)])
})

it("no command has both subcommands and arguments, so a cluster's name is never taken for a subcommand", () => {
  const mixed = subcommandsOf(program).filter(
    ({ commands, registeredArguments }) => commands.length > 0 && registeredArguments.length > 0,
  )
  expect(mixed.map((command) => command.name())).toEqual([])
})
