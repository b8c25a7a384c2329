import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

describe('get jobs', () => {
  const JOB = {
    cluster: 'home',
    host: 'node-1',
    schedule: 'snapshot',
    planned: FAKE_CLOCK_START + 3_600_000,
    state: 'due',
    attempts: 0,
    endedAt: null,
    snapshot: 'snapshot-20261121t1800z',
    message: null,
  }
  const ended = (change: object): object => ({
    ...JOB,
    planned: FAKE_CLOCK_START - 600_000,
    endedAt: FAKE_CLOCK_START - 300_000,
    ...change,
  })
  const answers = {
    'GET /api/v1/clusters': [],
    'GET /api/v1/firings': [
      JOB,
      ended({ state: 'failed', attempts: 2, message: '3 MB are free' }),
      ended({ state: 'done', attempts: 1, cluster: 'other' }),
    ],
  }

  it('`drover get jobs` lists upcoming scheduled snapshots and the outcomes of past ones', async () => {
    const all = (await runCliCommand(['get', 'jobs'], { answers })).said.out
    expect(all).toMatch(/PLANNED \(UTC\) +CLUSTER +HOST +SCHEDULE +OUTCOME +WHEN +SNAPSHOT +MESSAGE\n/)
    expect(all).toMatch(/home +node-1 +snapshot +due +in 60 min +- +-\n/)
    expect(all).toMatch(/failed +5 min ago +- +3 MB are free\n/)
    expect(all).toMatch(/other +node-1 +snapshot +done +5 min ago +snapshot-20261121t1800z +-\n/)
    expect((await runCliCommand(['get', 'jobs', 'other', '-o', 'json'], { answers })).said.out).toContain(
      '"state": "done"',
    )
    expect((await runCliCommand(['get', 'jobs', 'other', '-o', 'wide'], { answers })).said.out).toMatch(
      /TRIES\n.* 1\n$/,
    )
    expect(await runCliCommand(['get', 'jobs', 'nothing'], { answers })).toMatchObject({ code: 1 })
  })
})
