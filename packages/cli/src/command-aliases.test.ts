import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER, SAMPLE_HOST, SAMPLE_PLAN, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, expect, it, vi } from 'vitest'
import { CliError } from './cli-error.ts'
import { COMMAND_ALIASES, expandCommandAlias } from './command-aliases.ts'
import { subcommandsOf } from './command.ts'
import { buildProgram } from './program.ts'

afterEach(() => void vi.unstubAllEnvs())

/** For each command with an alias: its arguments, and the exit code with the responses below. */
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
  'replace host': ['node-2 --with node-4 --yes', 0],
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
  bundle: ['-f /nowhere/home.yaml', 2],
  artifacts: ['list', 0],
}

const RESPONSES: readonly (readonly [RegExp, unknown])[] = [
  [/^GET .*\/hosts(?:\?.*)?$/, [SAMPLE_HOST]],
  [/^GET .*\/hosts\/node-1$/, { ...SAMPLE_HOST, cluster: null }],
  [/^GET .*\/hosts\/node-2$/, { ...SAMPLE_HOST, name: 'node-2', online: false }],
  [/^GET .*\/clusters\/home$/, SAMPLE_CLUSTER],
  [/^GET .*\/home\/recovery$/, new CliError(1, 'there is none', { code: 'resource.unknown' })],
  [/^GET .*\/artifacts$/, []],
  [/\/runs\/|\/approve$/, SAMPLE_RUN],
  [/\/labels$/, { host: 'node-1', labels: { site: 'cellar' }, changed: ['site'], clusters: [] }],
  [/^POST .*\/recovery$|^(?!GET).*\/home(?:\/delet\w+)?$/, SAMPLE_PLAN],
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

it.each([...COMMAND_ALIASES])(
  '`drover %s` and `drover %s` give the same requests, JSON and exit code',
  async (grouped, short) => {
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

it.each([
  ['--context host host drain host', '--context host drain host'],
  ['host --context=a add root@b', '--context=a add host root@b'],
  ['host help drain', 'help drain'],
  ['describe host drain', 'describe host drain'],
])('`drover %s` runs `drover %s`', (typed, meant) => {
  expect(expandCommandAlias(typed.split(' ')).join(' ')).toBe(meant)
})

it('the hidden `drover host list` keeps its own output formats', async () => {
  expect(await run('host list -o text')).toMatchObject({
    code: 0,
    out: expect.stringContaining('node-1') as string,
  })
  expect(await run('host --help')).toMatchObject({
    code: 0,
    out: expect.stringContaining('drover replace host') as string,
  })
})

it.each([
  ['upgrade home', 'drover upgrade k3s CLUSTER'],
  ['update k3s', 'drover upgrade k3s CLUSTER'],
  ['--context a cluster create home', 'drover up root@HOST'],
  ['backup home', 'drover backup create CLUSTER'],
  ['host drian', 'drover drain'],
  ['spec', 'drover validate'],
])('the wrong guess `drover %s` is answered with "%s"', async (line, hint) => {
  expect(await run(line)).toMatchObject({ code: 2, sent: [], err: expect.stringContaining(hint) as string })
})

it.each([
  ['drian', 'drain'],
  ['etcd defarg', 'defrag'],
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

it.each(['help spec', 'alert help', 'alert --help', 'help cache'])(
  '`drover %s` exits with 0, and lists the commands of that group',
  async (line) => {
    expect(await run(line)).toMatchObject({
      code: 0,
      out: expect.stringContaining('Related commands') as string,
    })
  },
)
