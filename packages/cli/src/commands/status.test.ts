import { buildTestOverview } from '@drover/test/kit/builders/overview.ts'
import { k3sStoppedOn } from '@drover/test/kit/cli/conditions.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { describe, expect, it } from 'vitest'
import { runCli } from '../program.ts'
import { CliError } from '../cli-error.ts'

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
