import { expect, it } from 'vitest'
import {
  COORDINATOR_MACHINE as OWN,
  type LossInput,
  OTHER_STORAGE,
  siteLoss,
  worstMachineLoss,
} from './cost-of-loss.ts'
import { describeLoss } from './describe-loss.ts'

const copy = (machine: string | null, at: number, opensWithoutCoordinator = true) => ({
  machine,
  at,
  opensWithoutCoordinator,
})
const up = (...machines: string[]) => machines.map((machine) => ({ machine, isUp: true }))
const BOTH_ON_ONE = {
  now: 10_000,
  volumes: [],
  repository: { createdAt: 0, incomplete: new Set<string>(), copies: [] },
  servers: up(OWN),
  stored: [copy(OWN, 9), copy('b', 5)],
  coordinatorBackups: [copy('b', 1)],
}

it.each<[string, Partial<LossInput>, object]>([
  ['the coordinator is the only server', {}, { machine: OWN, restoresTo: 5, byHand: false }],
  ['there is one machine', { stored: [copy(OWN, 9)] }, { machine: OWN, loses: 'everything' }],
  ['the server is elsewhere', { servers: up('a') }, { machine: 'a', restoresTo: 9 }],
  ['three servers run', { servers: up(OWN, 'a', 'b'), stored: [] }, { machine: null, loses: 'nothing' }],
  [
    'one of three servers is down',
    { servers: [...up('a', OWN), { machine: 'c', isUp: false }], stored: [copy(OWN, 9), copy('a', 7)] },
    { machine: OWN, restoresTo: 7 },
  ],
  [
    "the coordinator's backups are only on its disk",
    { coordinatorBackups: [copy(OWN, 1)] },
    { restoresTo: 5, byHand: true },
  ],
  [
    "only the coordinator's backup opens with the key",
    { stored: [copy('b', 5, false)] },
    { restoresTo: 5, lacksKey: false },
  ],
  [
    'no recovery key opens anything',
    { stored: [copy('b', 5, false)], coordinatorBackups: [copy('b', 1, false)] },
    { loses: 'everything', lacksKey: true },
  ],
])('the worst loss of one machine when %s', (_title, change, expected) => {
  const { machine, loss } = worstMachineLoss({ ...BOTH_ON_ONE, ...change })
  expect({ machine, ...loss }).toMatchObject(expected)
})

it('only targets survive the loss of the site', () => {
  expect([
    siteLoss(BOTH_ON_ONE),
    siteLoss({ ...BOTH_ON_ONE, stored: [copy('b', 5), copy(null, 3)] }),
  ]).toMatchObject([{ loses: 'everything' }, { restoresTo: 3, byHand: true }])
})

const backup = (at: number, more = {}) =>
  ({ snapshot: String(at), at, claimUid: 'one', volume: 'one', mode: 'live', bytes: 100, ...more }) as const
const HISTORY = [backup(8000), backup(2000)]
const volume = (machine: string | null, history = HISTORY) => ({
  name: 'shop/data',
  machine,
  history,
  claimUid: 'one',
})
const repository = (held: typeof HISTORY, more = {}) => ({
  ...BOTH_ON_ONE.repository,
  copies: [{ machine: 'b', held: new Set(held) }],
  ...more,
})
const THREE_SERVERS = { ...BOTH_ON_ONE, servers: up(OWN, 'a', 'b') }

it.each<[string, Partial<LossInput>, object]>([
  ['has no backup', { volumes: [volume('d', [])] }, { machine: 'd', loses: 'everything' }],
  ['is backed up on the coordinator', { volumes: [volume('a')] }, { machine: 'a', restoresTo: 8000 }],
  ["is on the coordinator's machine", { volumes: [volume(OWN)] }, { machine: OWN, loses: 'everything' }],
  [
    'is there, and its copy is behind',
    { volumes: [volume(OWN)], repository: repository([HISTORY[1]]) },
    { restoresTo: 2000 },
  ],
  [
    "is there, and no backup of the coordinator has the repository's keys yet",
    { volumes: [volume(OWN)], repository: repository(HISTORY, { createdAt: 2 }) },
    { loses: 'everything' },
  ],
  [
    'has an incomplete newest backup',
    { volumes: [volume('a')], repository: repository([], { incomplete: new Set(['8000']) }) },
    { restoresTo: 2000 },
  ],
  ['has shrunk', { volumes: [volume('a', [backup(9000, { bytes: 0 }), ...HISTORY])] }, { restoresTo: 8000 }],
  ['has a backup from the future', { volumes: [volume('a', [backup(99_000)])] }, { loses: 'everything' }],
  [
    'is lost, with backups only on the coordinator',
    { volumes: [volume(null)] },
    { machine: OWN, loses: 'everything' },
  ],
  [
    'is lost, with backups in two places',
    { volumes: [volume(null)], repository: repository(HISTORY) },
    { loses: 'nothing' },
  ],
  ['is on other storage', { volumes: [volume(OTHER_STORAGE, [])] }, { loses: 'nothing' }],
])('the worst loss of one machine when a volume %s', (_title, change, expected) => {
  const { machine, loss } = worstMachineLoss({ ...THREE_SERVERS, ...change })
  expect({ machine, ...loss }).toMatchObject({ ...expected, objects: { loses: 'nothing' } })
})

it("the site's loss names the age of the objects and of each volume, and a live copy of a database", () => {
  const history = [backup(4000, { database: 'PostgreSQL' })]
  const loss = siteLoss({
    ...THREE_SERVERS,
    stored: [copy(null, 9000)],
    coordinatorBackups: [copy(null, 9000)],
    volumes: [volume('a', history)],
    repository: repository([], { copies: [{ machine: null, held: new Set(history) }] }),
  })
  expect(describeLoss('the site', loss, 10_000)).toBe(
    'Losing the site would lose the last 6 s. Objects: backed up 1 s ago. Volumes: shop/data (backed up 6 s ago; a live copy of PostgreSQL may not restore).',
  )
})
