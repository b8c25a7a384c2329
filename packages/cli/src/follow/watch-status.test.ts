import type { ClusterResponse, RunResponse } from '@drover/protocol'
import { createFakeIo, type FakeIoOptions, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import {
  SAMPLE_CLUSTER,
  FINISHED_RUN,
  SAMPLE_ETCD_STATUS,
  SAMPLE_IDS,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { createFakeTerminal } from '@drover/test/kit/cli/terminal.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'
import { runCli } from '../program.ts'

const [member] = SAMPLE_CLUSTER.members
if (member === undefined) throw new Error('the cluster has a member')
const TWO: ClusterResponse = {
  ...SAMPLE_CLUSTER,
  etcd: SAMPLE_ETCD_STATUS,
  members: [member, { ...member, host: 'node-2', ip: '10.0.0.12', node: 'notReady' }],
}
const END = new Error('the end of this test')
const unreachable = new CliError(1, "can't reach the coordinator")
const answers = (clusters: readonly unknown[], runs: readonly unknown[]): FakeIoOptions => ({
  answers: {
    'GET /api/v1/clusters/home': responsesInSequence(...clusters, END),
    [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: responsesInSequence(...runs),
  },
})

/** Runs `status --watch` until the fake responses run out, and returns the output. */
const runWatch = async (
  options: FakeIoOptions,
  ...more: readonly string[]
): Promise<{ readonly out: string; readonly err: string }> => {
  const io = createFakeIo(options)
  await expect(runCli(['status', 'home', '--watch', ...more], io)).rejects.toThrow('the end of this test')
  return io.said
}

it('`status --watch` ends when its token is revoked', async () => {
  const revoked = new CliError(1, 'the token is revoked', { code: 'auth.missing' })
  const io = createFakeIo(answers([TWO, unreachable, revoked], [SAMPLE_RUN]))
  expect(await runCli(['status', 'home', '--watch'], io)).toBe(1)
  expect(io.said.err).toContain('drover: the token is revoked')
})

describe('status --watch in a pipe', () => {
  it('piped `status --watch` prints a timestamped line per change, and none when only time passes', async () => {
    const { out } = await runWatch(
      answers(
        [TWO, TWO, TWO, { ...TWO, waits: [] }],
        [
          SAMPLE_RUN,
          SAMPLE_RUN,
          {
            ...SAMPLE_RUN,
            orders: SAMPLE_RUN.orders.map((order) =>
              order.state === 'done' ? order : { ...order, detail: 'fetched 15 MB' },
            ),
          },
          FINISHED_RUN,
        ],
      ),
    )
    expect(out).toMatchInlineSnapshot(`
      "20:26:40Z  Cluster home   API up   https://10.0.0.11:6443
      20:26:40Z  Run run-aaaaaaaaaaaaaaaa   running for 60 s   1 of 6 steps
      20:26:40Z  1 of 2 voters are healthy, and 2 must agree: the cluster can't accept writes.
      20:26:40Z  node-1  server  ready  voter, leader  idle
      20:26:40Z  node-2  server  notReady  -  install k3s v1.36.2+k3s1 (origin: release): applying, 40 s: fetched 12 MB
      20:26:40Z  node-2  WAIT 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
      20:26:43Z  Run run-aaaaaaaaaaaaaaaa   done 3 s ago   2 of 2 steps
      20:26:43Z  node-2  server  notReady  -  idle
      "
    `)
  })

  it('`status --watch` reports an unreachable coordinator once and keeps watching', async () => {
    const { out } = await runWatch(answers([TWO, unreachable, unreachable, TWO], [SAMPLE_RUN]))
    expect(out.match(/can't reach the coordinator. Retrying every second/g)).toHaveLength(1)
  })

  it('`status --watch` strips control characters from text that a host sent', async () => {
    const run: RunResponse = {
      ...SAMPLE_RUN,
      orders: SAMPLE_RUN.orders.map((order) => ({ ...order, detail: 'a\u001b[2Jb\nc' })),
    }
    for (const isTerminal of [false, true]) {
      const { out } = await runWatch({ ...answers([TWO], [run]), isTerminal, columns: 200, rows: 40 })
      expect(out).toContain('a[2Jb c')
      expect(out).not.toContain('\u001b[2J')
    }
  })
})

describe('status --watch on a terminal', () => {
  const screenLines = async (
    options: FakeIoOptions,
    size: { readonly columns: number; readonly rows: number },
  ): Promise<readonly string[]> => {
    const terminal = createFakeTerminal(size)
    terminal.out((await runWatch({ ...options, ...size, isTerminal: true })).out)
    return terminal.lines()
  }

  it('`status --watch` on a terminal redraws hosts, etcd members, progress and fault tolerance in place', async () => {
    expect((await screenLines(answers([TWO, TWO], [SAMPLE_RUN]), { columns: 130, rows: 30 })).join('\n'))
      .toMatchInlineSnapshot(`
        "Cluster home   API up   https://10.0.0.11:6443
        Run run-aaaaaaaaaaaaaaaa   running for 61 s   1 of 6 steps
        1 of 2 voters are healthy, and 2 must agree: the cluster can't accept writes.

        HOST    ROLE    NODE      MEMBER         NOW
        node-1  server  ready     voter, leader  idle
        node-2  server  notReady  -              install k3s v1.36.2+k3s1 (origin: release): applying, 41 s: fetched 12 MB
                                                 WAIT 5 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min"
      `)
    expect(
      (
        await screenLines(answers([TWO, { ...TWO, waits: [] }], [SAMPLE_RUN, FINISHED_RUN]), {
          columns: 130,
          rows: 30,
        })
      ).join('\n'),
    ).toMatchInlineSnapshot(`
      "Cluster home   API up   https://10.0.0.11:6443
      Run run-aaaaaaaaaaaaaaaa   done 1 s ago   2 of 2 steps
      1 of 2 voters are healthy, and 2 must agree: the cluster can't accept writes.

      HOST    ROLE    NODE      MEMBER         NOW
      node-1  server  ready     voter, leader  idle
      node-2  server  notReady  -              idle"
    `)
  })

  it('`status --watch` truncates the output to fit a small window', async () => {
    const lines = await screenLines(answers([TWO, TWO], [SAMPLE_RUN]), { columns: 30, rows: 6 })
    expect([lines.length, Math.max(...lines.map((line) => line.length))]).toEqual([5, 29])
  })

  it('`status --watch` keeps the last status on screen while the coordinator is unreachable', async () => {
    const lines = await screenLines(answers([TWO, unreachable], [SAMPLE_RUN]), { columns: 100, rows: 30 })
    expect(lines[0]).toMatch(/^can't reach the coordinator/)
    expect(lines.join('\n')).toContain('node-2')
  })
})

describe('status --watch -o json', () => {
  it('`status --watch -o json` prints one JSON line per change', async () => {
    const later = { ...TWO, members: TWO.members.map((one) => ({ ...one, seenAt: 5 })) }
    const { out } = await runWatch(
      answers([TWO, later, { ...TWO, waits: [] }], [SAMPLE_RUN, SAMPLE_RUN, FINISHED_RUN]),
      '-o',
      'json',
    )
    const documents = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { at: number; cluster: ClusterResponse; run: RunResponse })
    expect(documents.map(({ run }) => run.state)).toEqual(['running', 'done'])
    expect(documents[0]).toEqual({ at: expect.any(Number) as unknown, cluster: TWO, run: SAMPLE_RUN })
  })
})
