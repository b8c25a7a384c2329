import { expect, it } from 'vitest'
import { pairSuccessors, serversAfterRestore } from './choose-successors.ts'

const host = (name: string, hostname = name) => ({ name, hostname })
const lost = (name: string, role = 'server', reinstalled?: object) => ({
  host: host(name),
  role,
  reinstalled,
})
const pairsOf = (...args) =>
  pairSuccessors(...args).successions.map((one) => [one.host.name, one.successor?.name, one.takesName])

it('gives a host to a lost server before a lost agent', () =>
  expect(pairsOf([lost('a', 'agent'), lost('s')], [host('new')])).toEqual([
    ['s', 'new', false],
    ['a', undefined, false],
  ]))

it('pairs a reinstalled machine with its former self, in whatever order they are named', () =>
  expect(pairsOf([lost('s'), lost('a', 'agent')], [host('a-2', 'a'), host('new')])).toEqual([
    ['s', 'new', false],
    ['a', 'a-2', true],
  ]))

it('takes a reinstalled machine unless the user has named another', () => {
  const member = lost('s', 'server', host('s-2', 's'))
  expect([pairsOf([member], []), pairsOf([member], [host('new')])]).toEqual([
    [['s', 's-2', true]],
    [['s', 'new', false]],
  ])
})

it.each([
  ['a', 'x y', 3, 'a x y'],
  ['a', 'x', 3, 'a'],
  ['a b', '', 5, 'a b'],
  ['', 'w x y z', 1, 'w x y'],
  ['', 'x y z', null, 'x'],
])(
  'a restore with the servers "%s" and the new hosts "%s", where etcd had %s, has the servers %s',
  (...row) => {
    const [survivors, newcomers] = row.slice(0, 2).map((names) => names.split(' ').filter(Boolean))
    expect(serversAfterRestore({ survivors, newcomers, etcdServers: row[2] }).join(' ')).toBe(row[3])
  },
)
