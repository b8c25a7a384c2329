import { FAKE_CLOCK_START, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const PATH = '/api/v1/clusters/home/drills'
const subject = { id: 'new', backup: 'B', snapshot: 's', takenAt: FAKE_CLOCK_START, location: 'offsite' }
const running = { ...subject, progress: 'node-1: counting objects' }
const passed = {
  ...subject,
  outcome: 'passed',
  reason: null,
  at: FAKE_CLOCK_START,
  durationMs: 14_000,
  host: 'node-1',
  objects: 250,
  recordedObjects: 250,
}
const earlier = { cluster: 'home', running, last: { ...passed, id: 'old' }, lastProved: null, dueAt: null }

const verify = (last: object, ...flags: readonly string[]) =>
  runCliCommand(['backup', 'verify', 'home', ...flags], {
    answers: {
      [`POST ${PATH}`]: running,
      [`GET ${PATH}`]: responsesInSequence(earlier, earlier, { ...earlier, running: null, last }),
    },
  })

it('`drover backup verify` sends the backup and location, shows progress once, and waits for its drill', async () => {
  const { code, bodies, said } = await verify(passed, '--backup', 's', '--from', 'offsite')
  expect([code, bodies[0]]).toEqual([0, { backup: 's', from: 'offsite' }])
  expect(said.err.split('counting objects')).toHaveLength(2)
  expect(said.out).toContain('from offsite restores: k3s started on node-1 with 250 objects')
})

it.each([
  [{ outcome: 'failed', reason: 'bad', host: null }, 'backup B from offsite failed the drill: bad'],
  [{ outcome: 'skipped', reason: 'no memory' }, 'the drill was skipped: no memory'],
  [{ id: 'old' }, 'ended without a result'],
])('`drover backup verify` exits with 1 after %j', async (result, error) => {
  const { code, said } = await verify({ ...passed, ...result })
  expect([code, said.out, said.err]).toEqual([1, '', expect.stringContaining(error)])
})

it('`drover backup verify -o json` prints the result of a failed drill too', async () => {
  const failed = { ...passed, outcome: 'failed', reason: 'bad' }
  const { code, said } = await verify(failed, '-o', 'json')
  expect([code, JSON.parse(said.out)]).toEqual([1, failed])
})
