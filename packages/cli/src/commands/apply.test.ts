import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type FakeIoOptions, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import {
  RUN_NEEDING_ATTENTION,
  FINISHED_RUN,
  SAMPLE_PLAN,
  SAMPLE_IDS,
  SAMPLE_RUN,
  DISCARDED_PLAN,
} from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CliError, OutageError } from '../cli-error.ts'

const SPEC = 'cluster: home\n'
const fixture = {} as { folder: string }
beforeAll(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-cli-'))
  writeFileSync(join(fixture.folder, 'spec.yaml'), SPEC)
})
afterAll(() => rmSync(fixture.folder, { recursive: true, force: true }))
const file = (name: string): string => join(fixture.folder, name)
const PLAN = 'POST /api/v1/clusters/home/forecast'
const DRY_RUN = `${PLAN}?dryRun=yes`
const APPROVE = `POST /api/v1/forecasts/${SAMPLE_IDS.forecast}/approve`
const READ = `GET /api/v1/runs/${SAMPLE_IDS.run}`

describe('plan and apply', () => {
  it('sends the claims of --discard-claims, and refuses a malformed one, or a folder of specs', async () => {
    const plan = (path: string, list: string) =>
      runCliCommand(['plan', '-f', path, '--discard-claims', list], {
        answers: { [DRY_RUN]: SAMPLE_PLAN },
      })
    expect((await plan(file('spec.yaml'), 'a/b, a/c,d/e')).bodies).toEqual([
      { spec: SPEC, discardClaims: ['a/b', 'a/c', 'd/e'] },
    ])
    expect(await plan(file('spec.yaml'), 'a/b/c')).toMatchObject({ code: 2, bodies: [] })
    expect(await plan(fixture.folder, 'a/b')).toMatchObject({ code: 2, bodies: [] })
  })

  it("`drover plan` prints each host's role and the steps of the plan", async () => {
    const {
      code,
      said: message,
      bodies,
    } = await runCliCommand(['plan', '-f', file('spec.yaml')], {
      answers: { [DRY_RUN]: SAMPLE_PLAN },
    })
    expect([code, bodies]).toEqual([0, [{ spec: SPEC }]])
    expect(message.out).toMatchInlineSnapshot(`
      "Plan for cluster home (1 step on 1 host)
      server  node-1  10.0.0.11 on eth0

       1  node-1  start the k3s server of cluster home

      A failed step is undone and retried up to 3 times, then needs attention.
      Details: drover describe plan fc-aaaaaaaaaaaaaaaa --steps

      Approve it with: drover approve fc-aaaaaaaaaaaaaaaa
      "
    `)
  })

  it("`drover plan --steps` also prints each step's reason, changed files and units, and wait conditions", async () => {
    const { said: message } = await runCliCommand(['plan', '-f', file('spec.yaml'), '--steps'], {
      answers: { [DRY_RUN]: SAMPLE_PLAN },
    })
    expect(message.out).toMatchInlineSnapshot(`
      "Plan for cluster home

      HOST    ROLE    ADDRESS    INTERFACE
      node-1  server  10.0.0.11  eth0

      Steps
         1  node-1  start the k3s server of cluster home   why: node-1 has no k3s; the spec wants v1.36.2+k3s1
              changes unit k3s.service
            WAIT node-2: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
              after this: 1 server, tolerates 0 failures
      A failed step is undone and retried up to 3 times, then needs attention.

      Approve it with: drover approve fc-aaaaaaaaaaaaaaaa
      "
    `)
  })

  it.each([
    ['plan', DRY_RUN],
    ['apply', PLAN],
  ])('`drover %s CLUSTER` sends no spec, so that the approved one is planned', async (name, route) => {
    const { sent, bodies } = await runCliCommand([name, 'home'], { answers: { [route]: SAMPLE_PLAN } })
    expect([sent, bodies]).toEqual([[route], [{}]])
  })

  it.each([
    [['apply'], 'drover apply -f FILE'],
    [['plan', 'home.yaml'], 'drover plan -f home.yaml'],
    [['apply', 'home', '-f', 'home.yaml'], 'not both'],
    [['apply', 'Home'], 'drover get clusters'],
    [['apply', 'home', '--upgrade'], 'drover apply -f FILE --upgrade'],
  ])('%j is a usage error that names the next step', async (words, expected) => {
    const { code, sent, said: message } = await runCliCommand(words, {})
    expect([code, sent]).toEqual([2, []])
    expect(message.err).toContain(expected)
  })

  it('the CLI asks the coordinator for a newer k3s release only with --upgrade', async () => {
    const options = { answers: { [`${PLAN}?upgrade=yes&dryRun=yes`]: SAMPLE_PLAN, [PLAN]: SAMPLE_PLAN } }
    expect((await runCliCommand(['plan', '-f', file('spec.yaml'), '--upgrade'], options)).sent).toEqual([
      `${PLAN}?upgrade=yes&dryRun=yes`,
    ])
    expect((await runCliCommand(['apply', '-f', file('spec.yaml')], options)).sent).toEqual([PLAN])
  })

  it('`drover apply` without a terminal leaves its plan waiting and exits with 3', async () => {
    const answers = { [PLAN]: SAMPLE_PLAN }
    const { code, sent, said: message } = await runCliCommand(['apply', '-f', file('spec.yaml')], { answers })
    expect([code, sent]).toEqual([3, [PLAN]])
    expect(message.err).toContain(`drover approve ${SAMPLE_IDS.forecast}`)
  })

  it('`drover apply` on a terminal discards its plan and exits with 3 unless the user says yes', async () => {
    const discard = `DELETE /api/v1/forecasts/${SAMPLE_IDS.forecast}`
    const answers = { [PLAN]: SAMPLE_PLAN, [discard]: DISCARDED_PLAN }
    for (const typed of [null, '', 'n', 'yesterday'])
      expect(
        await runCliCommand(['apply', '-f', file('spec.yaml')], { answers, typed, isTerminal: true }),
      ).toMatchObject({ code: 3, sent: [PLAN, discard] })
  })

  it('`drover apply --yes` approves the printed plan by its hash and, without a terminal, returns at once', async () => {
    const { code, sent, bodies } = await runCliCommand(['apply', '-f', file('spec.yaml'), '--yes'], {
      answers: { [PLAN]: SAMPLE_PLAN, [APPROVE]: SAMPLE_RUN },
    })
    expect([code, sent, bodies.at(-1)]).toEqual([0, [PLAN, APPROVE], { hash: SAMPLE_PLAN.hash }])
  })

  it('`drover approve` refuses an already approved plan and names the run that executes it', async () => {
    const {
      code,
      sent,
      said: message,
    } = await runCliCommand(['approve', SAMPLE_IDS.forecast], {
      answers: {
        [`GET /api/v1/forecasts/${SAMPLE_IDS.forecast}`]: {
          ...SAMPLE_PLAN,
          approvedAt: 1,
          run: SAMPLE_IDS.run,
        },
      },
    })
    expect([code, sent]).toEqual([3, [`GET /api/v1/forecasts/${SAMPLE_IDS.forecast}`]])
    expect(message.err).toContain(SAMPLE_IDS.run)
  })

  it('`drover plan` leaves validation to the coordinator when the spec has no valid cluster name', async () => {
    const faults = [
      { path: 'cluster', line: 1, column: 1, value: 'Home!', reason: 'must be lower-case', nearest: null },
    ]
    const refused = new CliError(1, 'the spec has 1 error', { faults })
    for (const input of ['cluster: Home!\n', 'agents: {}\n', '[', 'home']) {
      const { code, said: message } = await runCliCommand(['plan', '-f', '-'], {
        input,
        answers: { 'POST /api/v1/clusters/unnamed/forecast?dryRun=yes': refused },
      })
      expect([code, message.err]).toEqual([1, expect.stringContaining('line 1:1 cluster')])
    }
  })

  it('`drover apply` asks to approve a plan without steps if it replaces an earlier approved plan', async () => {
    const back = { ...SAMPLE_PLAN, quiet: false, phases: [] }
    const asked = await runCliCommand(['apply', '-f', file('spec.yaml')], { answers: { [PLAN]: back } })
    expect([asked.code, asked.said.out]).toEqual([
      3,
      expect.stringContaining('replaces what was approved before'),
    ])
    expect(
      await runCliCommand(['apply', '-f', file('spec.yaml'), '--yes'], {
        answers: { [PLAN]: back, [APPROVE]: SAMPLE_RUN },
      }),
    ).toMatchObject({ code: 0, sent: [PLAN, APPROVE] })
  })

  it('`drover plan` doesn\'t print "Nothing to do" when errors prevented planning', async () => {
    const fatal = {
      ...SAMPLE_PLAN,
      quiet: true,
      phases: [],
      findings: [{ level: 'fatal', said: { code: 'host.offline', args: { host: 'node-1' } }, on: [] }],
    }
    const { said: message } = await runCliCommand(['plan', '-f', file('spec.yaml')], {
      answers: { [DRY_RUN]: fatal },
    })
    expect(message.out).not.toContain('Nothing to do')
    expect(message.out).toContain('There are no steps')
  })

  it('`drover apply --yes` approves nothing when the plan has errors or no changes', async () => {
    const fatal = {
      ...SAMPLE_PLAN,
      findings: [{ level: 'fatal', said: { code: 'host.offline', args: { host: 'node-1' } }, on: [] }],
    }
    expect(
      await runCliCommand(['apply', '-f', file('spec.yaml'), '--yes'], { answers: { [PLAN]: fatal } }),
    ).toMatchObject({ code: 3, sent: [PLAN] })
    expect(
      await runCliCommand(['apply', '-f', file('spec.yaml'), '--yes'], {
        answers: { [PLAN]: { ...SAMPLE_PLAN, quiet: true, phases: [] } },
      }),
    ).toMatchObject({ code: 0, sent: [PLAN] })
  })
})

describe('following a run', () => {
  const follow = (
    runs: readonly unknown[],
    options: FakeIoOptions = {},
    flags: readonly string[] = [],
  ): ReturnType<typeof runCliCommand> =>
    runCliCommand(['apply', '-f', file('spec.yaml'), '--yes', '--wait', ...flags], {
      answers: { [PLAN]: SAMPLE_PLAN, [APPROVE]: SAMPLE_RUN, [READ]: responsesInSequence(...runs) },
      ...options,
    })

  it('`drover apply --wait` prints one line per step in a pipe', async () => {
    const { said } = await follow([SAMPLE_RUN, SAMPLE_RUN, FINISHED_RUN])
    expect(said.out.slice(said.out.indexOf('Approved')).split('\n').slice(1, 4)).toEqual([
      'node-1  install k3s v1.36.2+k3s1 (origin: release)  done',
      'node-2  install k3s v1.36.2+k3s1 (origin: release)  done',
      `run ${SAMPLE_IDS.run} done`,
    ])
  })

  it('`drover apply --wait` shows one line per host on a terminal, and the waits with --verbose', async () => {
    const linesWith = async (runs: readonly unknown[], flags: readonly string[]) => {
      const { out } = (await follow([...runs, FINISHED_RUN], { isTerminal: true, columns: 200 }, flags)).said
      return out.slice(out.indexOf('Approved')).match(/(?:WAIT )?node-2[ ,].*Ready.*|node-2 .*fetched/g)
    }
    expect(await linesWith([SAMPLE_RUN], [])).toEqual([expect.stringContaining('fetched')])
    expect(await linesWith([{ ...SAMPLE_RUN, orders: [] }], [])).toEqual([
      expect.stringMatching(/^node-2 +its Node/),
    ])
    expect(await linesWith([SAMPLE_RUN], ['--verbose'])).toHaveLength(2)
  })

  it('`drover apply --wait --verbose` prints one line per progress change in a pipe and exits with 0', async () => {
    const { code, said: message } = await follow([SAMPLE_RUN, SAMPLE_RUN, FINISHED_RUN], {}, ['--verbose'])
    expect(code).toBe(0)
    expect(message.out.slice(message.out.indexOf('Approved'))).toMatchInlineSnapshot(`
      "Approved. Run run-aaaaaaaaaaaaaaaa has started; follow it with: drover status home --watch
      node-1  install k3s v1.36.2+k3s1 (origin: release)  done
      node-2  install k3s v1.36.2+k3s1 (origin: release)  applying: fetched 12 MB
      WAIT node-2, 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min
      node-2  install k3s v1.36.2+k3s1 (origin: release)  done
      run run-aaaaaaaaaaaaaaaa done
      Done: 2 steps in 60 s.
      Next: drover status home
      "
    `)
  })

  it('`drover apply --wait` prints a single line for all hosts with the same progress', async () => {
    const orders = ['node-7', 'node-8', 'node-9'].map((host, at) => ({
      ...SAMPLE_RUN.orders[1],
      id: host,
      host,
      detail: `fetched ${String(at)} MB`,
    }))
    const later = orders.map((order) => ({ ...order, detail: 'fetched 9 MB' }))
    const { said: message } = await follow(
      [{ ...SAMPLE_RUN, orders }, { ...SAMPLE_RUN, orders: later }, FINISHED_RUN],
      {},
      ['--verbose'],
    )
    expect(message.out.match(/^.* applying.*$/gm)).toEqual([
      'node-7, node-8, node-9  install k3s v1.36.2+k3s1 (origin: release)  applying: fetched 0 to 2 MB',
    ])
  })

  it('`drover apply --wait` redraws progress in place on a terminal, within its width', async () => {
    const { said: message } = await follow([SAMPLE_RUN, FINISHED_RUN], { isTerminal: true, columns: 40 })
    const picture = message.out.slice(message.out.indexOf('Approved'))
    expect(picture.match(/\u001b\[\d+A/g)).toHaveLength(1)
    expect(
      Math.max(
        ...picture
          .split('\n')
          .slice(1)
          .map((line) => line.length),
      ),
    ).toBeLessThan(50)
    expect((await follow([SAMPLE_RUN, FINISHED_RUN], { isTerminal: true, columns: 1 })).code).toBe(0)
  })

  it('`drover apply --wait` exits with 3 when the run needs attention, and with 1 when it failed', async () => {
    const asks = await follow([SAMPLE_RUN, RUN_NEEDING_ATTENTION])
    expect([asks.code, asks.said.err]).toEqual([3, expect.stringContaining(`drover retry ${SAMPLE_IDS.run}`)])
    expect((await follow([{ ...RUN_NEEDING_ATTENTION, state: 'failed' }])).code).toBe(1)
    expect((await follow([{ ...SAMPLE_RUN, state: 'cancelled' }])).code).toBe(1)
  })

  it('`drover apply --wait` survives a short coordinator outage, and gives up on a lasting one', async () => {
    const unreachable = new OutageError(1, "can't reach the coordinator")
    const back = await follow([SAMPLE_RUN, unreachable, unreachable, FINISHED_RUN])
    expect([back.code, back.said.err]).toEqual([0, expect.stringContaining('the hosts continue')])
    expect(back.said.err.match(/the hosts continue/g)).toHaveLength(1)
    expect((await follow([SAMPLE_RUN, unreachable])).code).toBe(1)
    const drawn = await follow([SAMPLE_RUN, unreachable, FINISHED_RUN], { isTerminal: true, columns: 60 })
    expect([drawn.code, drawn.said.err, drawn.said.out]).toEqual([
      0,
      '',
      expect.stringContaining('the hosts continue'),
    ])
  })
})
