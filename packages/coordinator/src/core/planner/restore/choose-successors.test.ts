import { expect, it } from 'vitest'
import { pairSuccessors, serversAfterRestore } from './choose-successors.ts'

const host = (name: string, hostname = name) => ({ name, hostname })
const lost = (name: string, role = 'server', reinstalled?: object) => ({
  host: host(name),
  role,
  reinstalled,
})
const pairsOf = (...args: Parameters<typeof pairSuccessors>) =>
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
  { survivors: ['a'], newcomers: ['x', 'y'], etcdServers: 3, servers: 'a x y' },
  { survivors: ['a'], newcomers: ['x'], etcdServers: 3, servers: 'a' },
  { survivors: ['a', 'b'], newcomers: [], etcdServers: 5, servers: 'a b' },
  { survivors: [], newcomers: ['w', 'x', 'y', 'z'], etcdServers: 1, servers: 'w x y' },
  { survivors: [], newcomers: ['x', 'y', 'z'], etcdServers: null, servers: 'x' },
  { survivors: ['b', 'c'], newcomers: ['x'], etcdServers: null, servers: 'b' },
])('a restore with $survivors and the new hosts $newcomers has the servers $servers', (row) =>
  expect(serversAfterRestore(row).join(' ')).toBe(row.servers),
)
