import { describe, expect, it } from 'vitest'
import { type ComponentLogs, say } from '@drover/protocol'
import { createFakeIo, inTurn, NOW } from '@drover/test/kit/cli/fake-io.ts'
import { run } from '@drover/test/kit/cli/run-command.ts'
import { CliError } from '../cli-error.ts'
import { runCli } from '../program.ts'

const line = (ago: number, host = 'one', text = `at ${String(ago)}`) => ({
  at: NOW - ago * 1000,
  host,
  text,
  sure: true,
})
const found = (lines: ComponentLogs['lines'], more: Partial<ComponentLogs> = {}): ComponentLogs => ({
  component: 'etcd',
  lines,
  gaps: [],
  missing: [],
  more: false,
  ...more,
})
const PATH = 'GET /api/v1/clusters/home/logs/etcd'
const unknown = new CliError(1, 'there is no cluster called home (resource.unknown)')
const silent = { host: 'two', said: say('log.silent') }

describe('logs --component', () => {
  it('prints the lines of all hosts in time order and marks gaps', async () => {
    const gap = { at: NOW - 7000, host: 'server-2', said: say('log.begins.boot', { host: 'server-2' }) }
    const lines = [line(9), { ...line(5, 'server-2'), sure: false }]
    const { code, said } = await run(['logs', 'home', '--component', 'etcd'], {
      answers: { [`${PATH}?lines=200`]: found(lines, { gaps: [gap], missing: [silent] }) },
    })
    expect(said.out).toBe(
      `2026-05-28T20:26:31.000Z one        at 9
2026-05-28T20:26:33.000Z server-2   -- the journal on server-2 begins here: it is lost at each reboot --
2026-05-28T20:26:35.000Z server-2 ? at 5
`,
    )
    expect([code, said.err]).toEqual([0, 'no lines from two: its Drover agent is silent\n'])
  })

  it('requests all lines for --since, and warns when the result is truncated', async () => {
    const { said } = await run(['logs', 'home', '--component', 'etcd', '--since', '1h'], {
      answers: { [`${PATH}?lines=9999&since=3600`]: found([line(1)], { more: true }) },
    })
    expect(said.err).toContain('there are more')
  })

  it('falls back to a host when no cluster has that name', async () => {
    const answers = {
      [`${PATH}?lines=5`]: unknown,
      'GET /api/v1/hosts/home/logs/etcd?lines=5': found([line(1, 'home')]),
    }
    const { said } = await run(['logs', 'home', '--component', 'etcd', '-n', '5', '-o', 'json'], { answers })
    expect(JSON.parse(said.out)).toMatchObject({ lines: [{ host: 'home' }] })
  })

  it.each([
    ['neither', [unknown, unknown], [1, 'no cluster or host called home']],
    ['an old coordinator', [new CliError(1, 'there is no such route (resource.unknown)')], [1, 'too old']],
    ['no lines', [found([])], [0, 'no lines from etcd']],
    ['no host', [found([], { missing: [silent] })], [1, 'no host has sent']],
  ])('explains why there is no output: %s', async (_what, [cluster, host], [exitCode, words]) => {
    const answers = { [`${PATH}?lines=200`]: cluster, 'GET /api/v1/hosts/home/logs/etcd?lines=200': host }
    const { code, said } = await run(['logs', 'home', '--component', 'etcd'], { answers })
    expect([code, said.err]).toEqual([exitCode, expect.stringContaining(String(words))])
  })

  it.each([
    [['--since', '1h']],
    [['--follow']],
    [['-o', 'json']],
    [['-n', '1000']],
    [['--component', 'etcd', '--unit', 'k3s']],
    [['--component', 'etcd', '--since', 'yesterday']],
    [['--component', 'nothing']],
  ])('rejects %j', async (flags) => {
    const { code, sent } = await run(['logs', 'home', ...flags])
    expect([code, sent]).toEqual([2, []])
  })
})

describe('logs --follow', () => {
  const END = new Error('the end of this test')

  /** Runs `logs --follow` until the fake responses run out. */
  const follow = async (answers: Readonly<Record<string, unknown>>, ...flags: readonly string[]) => {
    const io = createFakeIo({ answers })
    const argv = ['logs', 'home', '--component', 'etcd', '--follow', ...flags]
    await expect(runCli(argv, io)).rejects.toThrow('the end of this test')
    return io.said
  }

  it('prints each line only once', async () => {
    const twice = [line(3), line(3)]
    const said = await follow(
      {
        [`${PATH}?since=10&lines=9999`]: found([line(5), line(4)]),
        [`${PATH}?lines=1`]: found([line(4)]),
        [`${PATH}?since=12&lines=9999`]: inTurn(
          found([line(5), line(4), ...twice]),
          found([line(4), ...twice, line(3)]),
          found([...twice, line(3), line(2)]),
          END,
        ),
      },
      '-n',
      '1',
    )
    expect(said.out.match(/at \d/g)).toEqual(['at 4', 'at 3', 'at 3', 'at 3', 'at 2'])
  })

  it('reports an unreachable host once, and prints its missed lines when it is back', async () => {
    const said = await follow({
      [`${PATH}?since=10&lines=9999`]: found([]),
      [`${PATH}?lines=200`]: found([]),
      [`${PATH}?since=12&lines=9999`]: inTurn(
        found([line(9)], { missing: [silent] }),
        found([line(9), line(8)], { missing: [silent] }),
        found([line(9), line(8), line(1, 'two')]),
        END,
      ),
      'GET /api/v1/hosts/two/logs/etcd?since=16&lines=9999': found([line(7, 'two'), line(1, 'two')]),
    })
    expect(said.out.match(/\w+ +at \d/g)).toEqual(['one   at 9', 'one   at 8', 'two   at 7', 'two   at 1'])
    expect(said.err).toBe('no lines from two: its Drover agent is silent\n')
  })

  it('survives a coordinator outage and prints a JSON document per batch of new lines', async () => {
    const away = new CliError(1, "can't reach the coordinator")
    const said = await follow(
      {
        [`${PATH}?since=10&lines=9999`]: found([]),
        [`${PATH}?lines=200`]: found([]),
        [`${PATH}?since=12&lines=9999`]: inTurn(away, END),
        [`${PATH}?since=14&lines=9999`]: away,
        [`${PATH}?since=16&lines=9999`]: found([line(1)]),
      },
      '-o',
      'json',
    )
    expect(said.err).toBe("can't reach the coordinator; retrying every 2 s\n")
    const documents = said.out.trimEnd().split('\n')
    expect(documents.map((text) => JSON.parse(text) as unknown)).toMatchObject([
      { lines: [{ text: 'at 1' }] },
    ])
  })
})
