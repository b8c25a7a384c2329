import { buildTestOverview } from '@drover/test/kit/builders/overview.ts'
import { k3sStoppedOn } from '@drover/test/kit/cli/conditions.ts'
import { DISCARDED_PLAN, SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { describe, expect, it } from 'vitest'
import { runCli } from '../../program.ts'
import { CliError } from '../../cli-error.ts'

describe('status with two faults', () => {
  const stopped = { ...k3sStoppedOn('s2'), evidence: 'inactive\u001b[2J\nsince noon' }
  const answers = {
    'GET /api/v1/clusters/home': { ...SAMPLE_CLUSTER, run: null },
    'GET /api/v1/live': buildTestOverview({
      conditions: [
        stopped,
        { ...stopped, type: 'DiskAvailable', message: 'A disk is full.', remedy: null, evidence: null },
      ],
    }),
  }
  const linesAt = async (columns: number): Promise<readonly string[]> =>
    (await runCliCommand(['status', 'home'], { answers, columns })).said.out.split('\n')

  it('in a pipe, the first line has the cause and the command; the evidence and the other fault follow', async () => {
    expect((await linesAt(0)).slice(0, 4)).toEqual([
      'k3s is stopped on s2. To fix it, run `drover apply home`.',
      '  inactive[2J since noon',
      'A disk is full.',
      '',
    ])
  })

  it('on a narrow terminal, the command stays on one line', async () => {
    expect((await linesAt(50)).slice(0, 2)).toEqual([
      'k3s is stopped on s2. To fix it, run',
      '    `drover apply home`.',
    ])
  })
})

describe('status --watch', () => {
  it('`drover status --watch` keeps running while the coordinator is unreachable', async () => {
    const unreachable = new CliError(1, "can't reach the coordinator")
    const answers = {
      'GET /api/v1/clusters': responsesInSequence([], unreachable, new Error('the end of this test')),
    }
    const io = createFakeIo({ answers })
    await expect(runCli(['status', '--watch'], io)).rejects.toThrow('the end of this test')
    expect(io.said.out).toMatch(/can't reach the coordinator[^]*Retrying/)
  })
})

describe('status --check', () => {
  const report = (healthy: boolean) => ({ cluster: 'home', healthy, conditions: [], hosts: [] })

  it.each([
    ['is healthy', 0, report(true)],
    ["isn't healthy", 3, report(false)],
    ["can't be checked", 1, new CliError(1, "can't reach the coordinator")],
  ])('if the cluster %s, the exit code is %i, and without --check 0', async (_case, code, conditions) => {
    const answers = {
      'GET /api/v1/clusters': [{ ...SAMPLE_CLUSTER, run: null }],
      'GET /api/v1/clusters/home/conditions': conditions,
    }
    const results = await Promise.all(
      ['status --check', 'status --check -o json', 'status'].map((line) =>
        runCliCommand(line.split(' '), { answers }),
      ),
    )
    expect(results.map((result) => result.code)).toEqual([code, code, 0])
  })

  it("without a cluster it fails, and shows the first cluster's waiting plan but no dry run", async () => {
    const waiting = { ...DISCARDED_PLAN, state: 'waiting' }
    const answers = {
      'GET /api/v1/clusters': [],
      'GET /api/v1/forecasts': [waiting, { ...waiting, dryRun: true }],
    }
    const { code, said } = await runCliCommand(['status', '--check'], { answers })
    expect([code, said.out]).toEqual([
      3,
      `Plan ${waiting.id} for the new cluster home is waiting for approval: drover approve ${waiting.id}\n`,
    ])
  })
})
