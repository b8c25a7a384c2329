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

const verifyWith = (snapshots: unknown, last: object, flags: readonly string[]) =>
  runCliCommand(['backup', 'verify', 'home', ...flags], {
    answers: {
      'GET /api/v1/snapshots': snapshots,
      [`POST ${PATH}`]: running,
      [`GET ${PATH}`]: responsesInSequence(earlier, earlier, { ...earlier, running: null, last }),
    },
  })
const verify = (last: object, ...flags: readonly string[]) => verifyWith([], last, flags)

const SNAPSHOT = {
  name: 'manual-aaaaaaaaaaaaaaaa',
  cluster: 'home',
  incarnation: 1,
  datastore: 'sqlite',
  at: FAKE_CLOCK_START,
  bytes: 5_120_000,
  sha256: 'c'.repeat(64),
  grade: 'consistent',
  objects: 357,
  version: 'v1.36.2+k3s1',
  token: '0123456789ab',
  opens: true,
  host: 'node-1',
  copied: null,
}

it.each([
  [
    'until a new snapshot is backed up',
    responsesInSequence([SNAPSHOT], [SNAPSHOT], [{ ...SNAPSHOT, copied: 1 }]),
    3,
  ],
  ['a minute at most for that', [SNAPSHOT], 62],
  ['not at all for an old snapshot without a backup', [{ ...SNAPSHOT, at: FAKE_CLOCK_START - 600_000 }], 1],
])('`drover backup verify` waits %s', async (_, snapshots, polls) => {
  const { code, sent } = await verifyWith(snapshots, passed, [])
  expect([code, sent.indexOf(`POST ${PATH}`)]).toEqual([0, polls])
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
