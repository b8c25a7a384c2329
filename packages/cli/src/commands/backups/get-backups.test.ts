import { createFakeIo, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it } from 'vitest'
import { runCli } from '../../program.ts'

const snapshot = (name: string, minutes: number) => ({
  name,
  cluster: 'home',
  incarnation: 1,
  datastore: 'etcd',
  at: FAKE_CLOCK_START - minutes * 60_000,
  bytes: 5000,
  sha256: 'a'.repeat(64),
  grade: 'consistent',
  objects: 250,
  version: 'v1.36.2+k3s1',
  token: 'aaaaaaaaaaaa',
})
const NEW = snapshot('new', 5)
const OLD = snapshot('old', 60)
const HERE = { kind: 'coordinator', name: 'coordinator' }
const S3 = { kind: 's3', name: 'offsite' }
const LOSS = { loses: 'nothing', restoresTo: null, byHand: false, lacksKey: false }
const status = (cluster: string | null, backups: readonly object[]) => ({
  cluster,
  backups,
  newest: null,
  locations: [],
  exposure: { host: { ...LOSS, host: null, isCoordinator: false }, site: LOSS },
  lastDrill: null,
  lastProved: null,
  summary: [{ label: 'If the site is lost', text: 'Little.' }],
})
const listed = (name: string, of: typeof NEW | null, locations: readonly object[]) => ({
  name,
  id: `id-${name}`,
  at: NEW.at,
  bytes: 6000,
  snapshot: of,
  locations,
})
const RELEASED_ROW = { ...NEW, opens: true, host: 'node-1', copied: NEW.at }
const answers = {
  'GET /api/v1/snapshots': [RELEASED_ROW],
  'GET /api/v1/backup-status': [
    status('home', [listed('new', NEW, [HERE, S3]), listed('old', OLD, [S3])]),
    status(null, [listed('own', null, [HERE])]),
  ],
}

const get = async (...argv: readonly string[]): Promise<string> => {
  const io = createFakeIo({ answers })
  expect(await runCli(['get', ...argv], io)).toBe(0)
  return io.said.out
}

it("get backups shows every location, the coordinator's own backups, and what would be lost", async () => {
  expect(await get('backups')).toMatch(
    /\nnew +home +coordinator, offsite +5 min.*\nold +home +offsite +60 min.*\nown +coordinator +5 min +6 kB\n\nCluster home\n {2}If the site is lost {2}Little\.\n\nThe coordinator\n/s,
  )
})

it('get backups -o json keeps the released fields, and backup-status has the whole response', async () => {
  expect(JSON.parse(await get('backups', '-o', 'json'))).toEqual([
    { ...RELEASED_ROW, id: 'id-new', locations: [HERE, S3] },
    { ...OLD, opens: null, host: null, copied: null, id: 'id-old', locations: [S3] },
  ])
  expect(JSON.parse(await get('backup-status', '-o', 'json'))).toEqual(answers['GET /api/v1/backup-status'])
})
