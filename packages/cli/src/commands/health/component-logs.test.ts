import { describe, expect, it } from 'vitest'
import { type ComponentLogs, createMessage } from '@drover/protocol'
import { createFakeIo, responsesInSequence, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { CliError } from '../../cli-error.ts'
import { runCli } from '../../program.ts'

const line = (ago: number, host = 'one', text = `at ${String(ago)}`) => ({
  at: FAKE_CLOCK_START - ago * 1000,
  host,
  text,
  sure: true,
})
const logsResponse = (lines: ComponentLogs['lines'], more: Partial<ComponentLogs> = {}): ComponentLogs => ({
  component: 'etcd',
  lines,
  gaps: [],
  missing: [],
  more: false,
  ...more,
})
const PATH = 'GET /api/v1/clusters/home/logs/etcd'
const unknown = new CliError(1, 'there is no cluster called home (resource.unknown)', {
  code: 'resource.unknown',
})
const unreachableHost = { host: 'two', said: createMessage('log.silent') }

describe('logs --component', () => {
  it('`drover logs --component` prints the lines of all hosts in time order and marks gaps', async () => {
    const gap = {
      at: FAKE_CLOCK_START - 7000,
      host: 'server-2',
      said: createMessage('log.begins.boot', { host: 'server-2' }),
    }
    const lines = [line(9), { ...line(5, 'server-2'), sure: false }]
    const { code, said: message } = await runCliCommand(['logs', 'home', '--component', 'etcd'], {
      answers: { [`${PATH}?lines=200`]: logsResponse(lines, { gaps: [gap], missing: [unreachableHost] }) },
    })
    expect(message.out).toBe(
      `2026-05-28T20:26:31.000Z one        at 9
2026-05-28T20:26:33.000Z server-2   -- the journal on server-2 begins here: it is lost at each reboot --
2026-05-28T20:26:35.000Z server-2 ? at 5
`,
    )
    expect([code, message.err]).toEqual([0, 'no lines from two: its Drover agent is unreachable\n'])
  })

  it('`drover logs --since` requests the maximum number of lines and warns when there are more', async () => {
    const { said: message } = await runCliCommand(['logs', 'home', '--component', 'etcd', '--since', '1h'], {
      answers: { [`${PATH}?lines=9999&since=3600`]: logsResponse([line(1)], { more: true }) },
    })
    expect(message.err).toContain('there are more')
  })

  it('`drover logs NAME --component` treats NAME as a host when no cluster has that name', async () => {
    const answers = {
      [`${PATH}?lines=5`]: unknown,
      'GET /api/v1/hosts/home/logs/etcd?lines=5': logsResponse([line(1, 'home')]),
    }
    const { said: message } = await runCliCommand(
      ['logs', 'home', '--component', 'etcd', '-n', '5', '-o', 'json'],
      { answers },
    )
    expect(JSON.parse(message.out)).toMatchObject({ lines: [{ host: 'home' }] })
  })

  it.each([
    ['neither', [unknown, unknown], [1, 'no cluster or host called home']],
    ['no lines', [logsResponse([])], [0, 'no lines from etcd']],
    ['no host', [logsResponse([], { missing: [unreachableHost] })], [1, 'no host has sent']],
  ])(
    '`drover logs --component` explains why there is no output (case: %s)',
    async (_what, [cluster, host], [exitCode, words]) => {
      const answers = {
        [`${PATH}?lines=200`]: cluster,
        'GET /api/v1/hosts/home/logs/etcd?lines=200': host,
      }
      const { code, said: message } = await runCliCommand(['logs', 'home', '--component', 'etcd'], {
        answers,
      })
      expect([code, message.err]).toEqual([exitCode, expect.stringContaining(String(words))])
    },
  )

  it.each([
    [['--since', '1h']],

    [['-n', '1000']],
    [['--component', 'etcd', '--unit', 'k3s']],
    [['--component', 'etcd', '--since', 'yesterday']],
    [['--component', 'nothing']],
  ])('`drover logs` rejects the flags %j with exit code 2', async (flags) => {
    const { code, sent } = await runCliCommand(['logs', 'home', ...flags])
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

  it('`drover logs --follow` prints each line only once, although its polls overlap', async () => {
    const twice = [line(3), line(3)]
    const message = await follow(
      {
        [`${PATH}?since=10&lines=9999`]: logsResponse([line(5), line(4)]),
        [`${PATH}?lines=1`]: logsResponse([line(4)]),
        [`${PATH}?since=12&lines=9999`]: responsesInSequence(
          logsResponse([line(5), line(4), ...twice]),
          logsResponse([line(4), ...twice, line(3)]),
          logsResponse([...twice, line(3), line(2)]),
          END,
        ),
      },
      '-n',
      '1',
    )
    expect(message.out.match(/at \d/g)).toEqual(['at 4', 'at 3', 'at 3', 'at 3', 'at 2'])
  })

  it('`drover logs --follow` reports an unreachable host once and prints its missed lines on its return', async () => {
    const message = await follow({
      [`${PATH}?since=10&lines=9999`]: logsResponse([]),
      [`${PATH}?lines=200`]: logsResponse([]),
      [`${PATH}?since=12&lines=9999`]: responsesInSequence(
        logsResponse([line(9)], { missing: [unreachableHost] }),
        logsResponse([line(9), line(8)], { missing: [unreachableHost] }),
        logsResponse([line(9), line(8), line(1, 'two')]),
        END,
      ),
      'GET /api/v1/hosts/two/logs/etcd?since=16&lines=9999': logsResponse([line(7, 'two'), line(1, 'two')]),
    })
    expect(message.out.match(/\w+ +at \d/g)).toEqual(['one   at 9', 'one   at 8', 'two   at 7', 'two   at 1'])
    expect(message.err).toBe('no lines from two: its Drover agent is unreachable\n')
  })

  it('`drover logs --follow -o json` resumes printing new lines after a coordinator outage', async () => {
    const unreachable = new CliError(1, "can't reach the coordinator")
    const message = await follow(
      {
        [`${PATH}?since=10&lines=9999`]: logsResponse([]),
        [`${PATH}?lines=200`]: logsResponse([]),
        [`${PATH}?since=12&lines=9999`]: responsesInSequence(unreachable, END),
        [`${PATH}?since=14&lines=9999`]: unreachable,
        [`${PATH}?since=16&lines=9999`]: logsResponse([line(1)]),
      },
      '-o',
      'json',
    )
    expect(message.err).toBe("can't reach the coordinator; retrying every 2 s\n")
    const documents = message.out.trimEnd().split('\n')
    expect(documents.map((text) => JSON.parse(text) as unknown)).toMatchObject([
      { lines: [{ text: 'at 1' }] },
    ])
  })
})
