import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  createFakeIo,
  type FakeIo,
  type FakeIoOptions,
  responsesInSequence,
  FAKE_CLOCK_START,
} from '@drover/test/kit/cli/fake-io.ts'
import {
  DISCARDED_PLAN,
  FINISHED_RUN,
  SAMPLE_PLAN,
  SAMPLE_IDS,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { describe, expect, it } from 'vitest'
import { runCli } from '../../program.ts'

const run = async (
  argv: readonly string[],
  options: FakeIoOptions = {},
): Promise<FakeIo & { code: number }> => {
  const io = createFakeIo(options)
  return Object.assign(io, { code: await runCli(argv, io) })
}

const REQUEST = `req-${'a'.repeat(16)}`
const NAME = `manual-${'a'.repeat(16)}`
const SNAPSHOT = {
  name: NAME,
  cluster: 'home',
  incarnation: 1,
  datastore: 'sqlite',
  at: FAKE_CLOCK_START - 3_600_000,
  bytes: 5_120_000,
  sha256: 'c'.repeat(64),
  grade: 'consistent',
  objects: 357,
  version: 'v1.36.2+k3s1',
  token: '0123456789ab',
  opens: true,
  host: 'node-1',
  copied: FAKE_CLOCK_START,
}
const snapshotRequest = (state: string, message: string | null = null): unknown => ({
  id: REQUEST,
  kind: 'snapshot',
  cluster: 'home',
  state,
  askedBy: 'admin',
  askedAt: FAKE_CLOCK_START,
  message,
  answer: null,
})
const APPROVE = `POST /api/v1/forecasts/${SAMPLE_IDS.forecast}/approve`

describe('snapshot create', () => {
  it('`drover snapshot create` waits for the snapshot and prints its size and object count', async () => {
    const answers = {
      'POST /api/v1/clusters/home/snapshots': snapshotRequest('open'),
      [`GET /api/v1/requests/${REQUEST}`]: responsesInSequence(
        snapshotRequest('open'),
        snapshotRequest('done'),
      ),
      'GET /api/v1/snapshots': responsesInSequence([], [SNAPSHOT]),
    }
    const { code, said: message } = await run(['snapshot', 'create', 'home'], { answers })
    expect([code, message.out]).toEqual([
      0,
      `took snapshot ${NAME} of home: 5.1 MB, 357 objects, consistent, on node-1\n`,
    ])
  })

  it("`drover snapshot create` exits with 1 and prints the server's reason when the server refuses", async () => {
    const answers = {
      'POST /api/v1/clusters/home/snapshots': snapshotRequest('open'),
      [`GET /api/v1/requests/${REQUEST}`]: snapshotRequest('refused', '3 MB are free'),
    }
    const { code, said: message } = await run(['snapshot', 'create', 'home'], { answers })
    expect([code, message.out, message.err]).toEqual([1, '', expect.stringContaining('3 MB are free')])
  })
})

describe('snapshot delete', () => {
  const answers = {
    'GET /api/v1/snapshots': [SNAPSHOT],
    [`POST /api/v1/clusters/home/snapshots/${NAME}/deletion`]: SAMPLE_PLAN,
    [APPROVE]: SAMPLE_RUN,
  }

  it("`drover snapshot delete` requires the snapshot's name as confirmation", async () => {
    expect(await run(['snapshot', 'delete', 'home', NAME], { answers, typed: NAME })).toMatchObject({
      code: 3,
      sent: [],
    })
    expect(
      await run(['snapshot', 'delete', 'home', NAME, '--confirm', 'another'], { answers }),
    ).toMatchObject({ code: 3, sent: [] })
    expect(await run(['snapshot', 'delete', 'home', NAME, '--confirm', NAME], { answers })).toMatchObject({
      code: 0,
    })
  })
})

describe("snapshot delete when only the coordinator's backup exists", () => {
  const answers = {
    'GET /api/v1/snapshots': [{ ...SNAPSHOT, host: null, opens: null }],
    [`DELETE /api/v1/clusters/home/snapshots/${NAME}/copy`]: { deleted: NAME },
  }

  it("`drover snapshot delete` needs no plan when only the coordinator's backup is left", async () => {
    expect(await run(['snapshot', 'delete', 'home', NAME], { answers, typed: NAME })).toMatchObject({
      code: 3,
      sent: [],
    })
    const { code, said: message } = await run(['snapshot', 'delete', 'home', NAME, '--confirm', NAME], {
      answers,
    })
    expect([code, message.out]).toEqual([0, `deleted the backup of snapshot ${NAME} of home\n`])
  })
})

describe('snapshot download', () => {
  const BYTES = Buffer.from('SQLite format 3')
  const listed = {
    ...SNAPSHOT,
    bytes: BYTES.length,
    sha256: createHash('sha256').update(BYTES).digest('hex'),
  }
  const path = `/api/v1/clusters/home/snapshots/${NAME}/copy`
  const folder = (): string => mkdtempSync(join(tmpdir(), 'drover-download-'))
  const download = (to: string, options: FakeIoOptions) =>
    run(['snapshot', 'download', 'home', NAME, '--to', to], options)

  it('`drover snapshot download` writes the snapshot to a new file with mode 0600', async () => {
    const to = join(folder(), 'home.db')
    const { code, said: message } = await download(to, {
      answers: { 'GET /api/v1/snapshots': [listed] },
      streams: { [path]: BYTES },
    })
    expect([code, readFileSync(to), statSync(to).mode & 0o777]).toEqual([0, BYTES, 0o600])
    expect(message.out).toContain('all secrets')
    expect(
      await download(to, { answers: { 'GET /api/v1/snapshots': [listed] }, streams: { [path]: BYTES } }),
    ).toMatchObject({ code: 2, sent: [] })
  })

  it.each<[string, Uint8Array, typeof listed]>([
    ['is cut off', BYTES.subarray(0, 5), listed],
    ['is another file', Buffer.from('SQLite format 4'), listed],
  ])('`drover snapshot download` leaves no file behind when the download %s', async (_what, bytes, shown) => {
    const where = folder()
    expect(
      await download(join(where, 'home.db'), {
        answers: { 'GET /api/v1/snapshots': [shown] },
        streams: { [path]: bytes },
      }),
    ).toMatchObject({ code: 1 })
    expect(readdirSync(where)).toEqual([])
  })

  it('`drover snapshot download` fails when the backup, the target folder or an argument is missing', async () => {
    const answers = { 'GET /api/v1/snapshots': [{ ...listed, copied: null }] }
    expect((await download(join(folder(), 'x'), { answers })).said.err).toContain('has no backup')
    expect(
      await download(join(folder(), 'none', 'x'), { answers: { 'GET /api/v1/snapshots': [listed] } }),
    ).toMatchObject({ code: 2 })
    expect(await run(['snapshot', 'download', 'home', NAME], { answers })).toMatchObject({
      code: 2,
      sent: [],
    })
    expect(await run(['snapshot', 'download', 'home'], { answers })).toMatchObject({ code: 2, sent: [] })
  })
})

describe('restore', () => {
  const answers = {
    'POST /api/v1/clusters/home/restoration': SAMPLE_PLAN,
    [APPROVE]: SAMPLE_RUN,
    [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: FINISHED_RUN,
  }

  it('`drover restore` discards its plan if the user types another name', async () => {
    const discard = `DELETE /api/v1/forecasts/${SAMPLE_PLAN.id}`
    const options = { answers: { ...answers, [discard]: DISCARDED_PLAN }, typed: 'no', isTerminal: true }
    expect(await run(['restore', 'home', '--latest'], options)).toMatchObject({
      code: 3,
      sent: ['POST /api/v1/clusters/home/restoration', discard],
    })
  })

  it('`drover restore` prints the plan before prompting, and approves that plan', async () => {
    const unsure = await run(['restore', 'home', '--latest'], { answers })
    expect([unsure.code, unsure.sent, unsure.said.out]).toEqual([
      3,
      ['POST /api/v1/clusters/home/restoration'],
      expect.stringContaining('Plan for cluster home'),
    ])
    const sure = await run(['restore', 'home', '--snapshot', NAME, '--confirm', 'home', '--wait'], {
      answers,
    })
    expect([sure.code, sure.bodies[0]]).toEqual([0, { snapshot: NAME }])
    expect(
      await run(['restore', 'home', '--latest'], { answers, typed: 'home', isTerminal: true }),
    ).toMatchObject({
      code: 0,
      bodies: [{ snapshot: null }, { hash: SAMPLE_PLAN.hash }, undefined, undefined],
    })
  })
})

describe('get snapshots', () => {
  const answers = {
    'GET /api/v1/clusters': [],
    'GET /api/v1/snapshots': [
      SNAPSHOT,
      { ...SNAPSHOT, name: 'x', cluster: 'other', bytes: 400, opens: false },
    ],
  }

  it('`drover get snapshots` lists all snapshots, or those of one cluster', async () => {
    const all = (await run(['get', 'snapshots'], { answers })).said.out
    expect(all).toMatch(/NAME +CLUSTER +WHERE +AGE +SIZE +OBJECTS +VERSION +GRADE\n/)
    expect(all).toMatch(/home +node-1, coordinator +60 min +5\.1 MB +357 +v1\.36\.2\+k3s1 +consistent\n/)
    expect(all).toContain('other token')
    expect((await run(['get', 'snapshots', 'home', '-o', 'name'], { answers })).said.out).toBe(`${NAME}\n`)
    expect((await run(['get', 'snapshots', 'nothing'], { answers })).code).toBe(1)
  })
})
