import { expect, it } from 'vitest'
import { parseEtcdStatus } from './responses.ts'

const header = {
  cluster_id: '4222064058034386961',
  member_id: '11757004636526054976',
  revision: '645',
  raft_term: '2',
}
const status = (change: object = {}): string =>
  JSON.stringify({
    header,
    version: '3.6.12',
    dbSize: '876544',
    dbSizeInUse: '692224',
    dbSizeQuota: '2147483648',
    leader: '11757004636526054976',
    raftIndex: '725',
    raftAppliedIndex: '724',
    raftTerm: '2',
    downgradeInfo: {},
    ...change,
  })
const EXPECTED = {
  id: '11757004636526054976',
  learner: false,
  leader: '11757004636526054976',
  raftIndex: 725,
  appliedIndex: 724,
  revision: 645,
  space: { used: 692_224, disk: 876_544, quota: 2_147_483_648, full: [] },
}

it("parses a voter's status without rounding its 64-bit ID", () => {
  expect(parseEtcdStatus(status())).toEqual(EXPECTED)
  expect(parseEtcdStatus(status({ header: { ...header, member_id: '18446744073709551615' } }))).toMatchObject(
    { id: '18446744073709551615' },
  )
})

it("parseEtcdStatus reports an etcd learner as a learner, with its leader's ID", () => {
  expect(parseEtcdStatus(status({ isLearner: true, leader: '8245645759233721186' }))).toEqual({
    ...EXPECTED,
    learner: true,
    leader: '8245645759233721186',
  })
})

it.each(['0', undefined])('reports no leader when the leader field is %j', (leader) => {
  expect(parseEtcdStatus(status({ leader, errors: ['etcdserver: no leader'] }))).toEqual({
    ...EXPECTED,
    leader: null,
  })
})

it('an etcd status lists members as full only when NOSPACE alarms are its only errors', () => {
  const alarm = 'memberID:11757004636526054976 alarm:NOSPACE '
  const fullIn = (...errors: readonly string[]): unknown => parseEtcdStatus(status({ errors }))?.space.full
  expect(fullIn(alarm, 'memberID:8245645759233721186 alarm:NOSPACE ')).toEqual([
    '11757004636526054976',
    '8245645759233721186',
  ])
  expect(fullIn(alarm, 'memberID:8245645759233721186 alarm:CORRUPT ')).toEqual([])
  expect(fullIn(alarm, 'etcdserver: no leader')).toEqual([])
})

it('reads the alarms of etcd 3.7, which may have two spaces between their fields', () => {
  const read = (alarm: string) => parseEtcdStatus(status({ errors: [`memberID:42  alarm:${alarm}`] }))
  expect([read('NOSPACE')?.space.full, read('CORRUPT')?.corrupt]).toEqual([['42'], ['42']])
})

it("returns a null quota when etcd doesn't report one", () => {
  expect(parseEtcdStatus(status({ dbSizeQuota: undefined }))?.space.quota).toBeNull()
})

it.each([
  [
    'a bare number, which JSON.parse has rounded',
    status().replace('"member_id":"11757004636526054976"', '"member_id":11757004636526054976'),
  ],
  ['a bare number as leader', status({ leader: 0 })],
  ['an id that is no number', status({ header: { member_id: 'c6f39bfe44fc3534' } })],
  ['an id of 21 digits', status({ header: { member_id: '1'.repeat(21) } })],
  ['an index that no number holds', status({ raftIndex: '9007199254740993' })],
  ['a negative index', status({ raftIndex: '-1' })],
  ['no header', '{"leader":"1","raftIndex":"2"}'],
  ['a refusal', '{"code":14,"message":"etcdserver: no leader"}'],
  ['no JSON', 'Unauthorized'],
  ['nothing', ''],
])('returns null for an etcd status response with %s', (_name, text) => {
  expect(parseEtcdStatus(text)).toBeNull()
})
