import { FAKE_CLOCK_START, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const PATH = '/api/v1/clusters/home/etcd'
const member = {
  host: 'one',
  id: '1',
  state: 'healthy',
  leader: true,
  sizeMb: 800,
  usedMb: 50,
  quotaMb: 2048,
  diskFreeMb: 9000,
}
const STATUS = {
  cluster: 'home',
  datastore: 'etcd',
  members: [member],
  alarms: [],
  automaticDefrag: true,
  refusal: null,
  defrag: null,
}
const turn = { host: 'one', state: 'pending', sizeBeforeMb: 800, sizeAfterMb: null, quotaMb: 2048 }
const RUNNING = {
  id: 'req-1',
  trigger: 'request',
  requestedBy: 'me',
  state: 'running',
  startedAt: FAKE_CLOCK_START,
  endedAt: null,
  progress: 'defragmenting one',
  members: [turn],
  wasFull: false,
  failure: null,
}
const DONE = {
  ...RUNNING,
  state: 'done',
  progress: null,
  members: [{ ...turn, state: 'defragmented', sizeAfterMb: 50 }],
}

const etcd = async (args: string, status: object = {}, end: object = {}) => {
  const { code, said } = await runCliCommand(['etcd', ...args.split(' ')], {
    answers: {
      [`GET ${PATH}`]: { ...STATUS, ...status },
      [`POST ${PATH}/defrag`]: RUNNING,
      [`GET ${PATH}/defrag`]: responsesInSequence(RUNNING, { ...DONE, ...end }),
    },
  })
  return { code, out: said.out, text: said.out + said.err }
}

const GO = 'defrag home --yes --wait'
const problem = { message: 'two is down', remedy: 'start it' }

it.each<[string, object, object, number, RegExp]>([
  [
    'status home',
    {},
    {},
    0,
    /one +healthy +yes +800 MB +50 MB +2048 MB +39 %.*Alarms: none.*drover etcd defrag home/s,
  ],
  ['status home', { datastore: 'sqlite', members: [] }, {}, 0, /SQLite/],
  [GO, { datastore: 'sqlite', members: [] }, {}, 0, /nothing to defragment\.\n$/],
  [GO, { members: [{ ...member, sizeMb: 9 }] }, {}, 0, /^There is nothing to gain/],
  [GO, { refusal: problem }, {}, 3, /two is down.*Start it\./s],
  [
    'defrag home --dry-run',
    { members: [{ ...member, diskFreeMb: 149 }] },
    {},
    0,
    /API pauses.*750 MB.*needs up to 150 MB.*dry run/s,
  ],
  ['defrag home', {}, {}, 3, /drover etcd defrag home --yes/],
  ['defrag home --yes', {}, {}, 0, /background.*drover etcd status home/],
  [GO, {}, {}, 0, /one: 800 MB before, 50 MB after\nFreed 750 MB/],
  [GO, {}, { id: 'another' }, 1, /another has begun/],
  [GO, {}, { wasFull: true }, 0, /alarm is cleared/],
  [GO, {}, { members: [{ ...turn, state: 'skipped', sizeAfterMb: 800 }] }, 0, /no member was paused/],
  [GO, {}, { state: 'failed', failure: problem }, 1, /two is down.*Start it\./s],
])('`drover etcd %s` with %j and the result %j exits with %i', async (...[args, status, end, code, text]) => {
  expect(await etcd(args, status, end)).toMatchObject({ code, text: expect.stringMatching(text) as string })
})

it('`drover etcd defrag -o json` prints the status before and the result as one document', async () => {
  expect(JSON.parse((await etcd(`${GO} -o json`)).out)).toEqual({ before: STATUS, defrag: DONE })
})
