import type { HostId } from '@drover/protocol'
import { scriptedInventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { expect, it } from 'vitest'
import { isSameMachine, placeCopies, type PlacementHost, type PlacementInput } from './place-copies.ts'
import { planCopyChange } from './copy-retention.ts'

const host = (id: string, more: Partial<PlacementHost> = {}): PlacementHost => ({
  id: id as HostId,
  labels: {},
  obstacle: null,
  isOnline: true,
  ...more,
})

/** The first member is the server. */
const cluster = (series: string, members: readonly string[], spread?: string) => ({
  series,
  spread,
  roles: Object.fromEntries(members.map((id, index) => [id, index === 0 ? 'server' : 'agent'])),
})

const inputOf = (input: Partial<PlacementInput>, before: Record<string, readonly string[]> = {}) => ({
  hosts: [],
  localHosts: [],
  clusters: [],
  isChosenByAdmin: false,
  isFailing: () => false,
  previous: (series: string) => (before[series] ?? []) as HostId[],
  ...input,
})

const place = (...args: Parameters<typeof inputOf>) =>
  Object.fromEntries([...placeCopies(inputOf(...args))].map(([series, { holders }]) => [series, holders]))

const hosts = ['a', 'b', 'c', 'd'].map((id) => host(id))

it("a cluster on the coordinator's machine stays on its own hosts, and the coordinator's copies join it", () => {
  const input = { hosts, localHosts: [host('s')], clusters: [cluster('home', ['s', 'd'])] }
  expect(place(input, { coordinator: ['a', 'b'] })).toEqual({ home: ['d'], coordinator: ['d', 'a'] })
})

it("a cluster of one host uses other hosts, and the coordinator's if they share a machine", () => {
  const input = { hosts, localHosts: [host('s')], clusters: [cluster('home', ['s']), cluster('edge', ['a'])] }
  const { home, edge } = place(input, { coordinator: ['c', 'b'] })
  expect([home?.toSorted(), edge?.length, edge?.includes('a' as HostId)]).toEqual([['b', 'c'], 2, false])
})

it('hosts that an admin has chosen also store the backups of other clusters', () => {
  const chosen = [host('a', { obstacle: 'excluded' }), host('b', { obstacle: 'excluded' }), host('nas')]
  const input = { hosts: chosen, clusters: [cluster('home', ['a', 'b'])] }
  expect(placeCopies(inputOf(input)).get('home')).toEqual({
    holders: [],
    blocked: { host: 'a', obstacle: 'excluded' },
  })
  expect(place({ ...input, isChosenByAdmin: true })['home']).toEqual(['nas'])
})

it.each(['rack', 'site', 'topology.kubernetes.io/zone'])(
  'one copy moves when the label %s offers another domain',
  (key) => {
    const labelled = ['1', '1', '1', '2'].map((value, index) =>
      host('abcd'.charAt(index), { labels: { [key]: value } }),
    )
    const input = { hosts: labelled, clusters: [cluster('home', ['a', 'b', 'c', 'd'], 'rack')] }
    expect(place(input, { home: ['c', 'b'] })['home']).toEqual(['c', 'd'])
  },
)

it('a failing host is replaced only if there is another, and an offline host gets no new copies', () => {
  const input = { isFailing: (id: string) => id === 'a' }
  const before = { coordinator: ['a', 'b'] }
  expect(place({ ...input, hosts }, before)).toEqual({ coordinator: ['b', 'c'] })
  const offline = [host('a'), host('b', { isOnline: false }), host('c', { isOnline: false })]
  expect(place({ ...input, hosts: offline }, before)).toEqual({ coordinator: ['b', 'a'] })
})

it('1,000 clusters on 10,000 hosts are spread evenly, and new hosts move no copies', () => {
  const fleet = Array.from({ length: 10_000 }, (_, index) => host(`h${String(index)}`))
  const clusters = fleet.slice(0, 1000).map(({ id }) => cluster(`clusters/${id}`, [id]))
  const first = place({ hosts: fleet, clusters })
  const loads = Map.groupBy(Object.values(first).flat(), (id) => id)
  expect(Math.max(...[...loads.values()].map(({ length }) => length))).toBeLessThan(24)
  expect(place({ hosts: [host('new'), ...fleet], clusters }, first)).toEqual(first)
})

it('newer copies than the coordinator has, and copies from a wrong clock, are neither replaced nor deleted', () => {
  const dated = (at: number) => ({ path: String(at), at })
  const held = [5, 6, 999].map((at) => ({ ...dated(at), standing: 'proved' as const }))
  expect(planCopyChange({ held, available: [dated(4)], now: 10 })).toEqual({ add: null, drop: [], spare: [] })
  expect(planCopyChange({ held, available: [dated(7)], now: 10 })).toEqual({
    add: '7',
    drop: ['5'],
    spare: ['5'],
  })
})

it('misdated backups never keep the newest correctly dated one off a host', () => {
  const copy = (at: number) => ({ path: String(at), at, isMisdated: at > 2, standing: 'proved' as const })
  const change = (held: number[], available: number) =>
    planCopyChange({ held: held.map(copy), available: [copy(available)], now: 10 })
  expect(change([1, 3, 4], 2)).toEqual({ add: '2', drop: ['1'], spare: ['3'] })
  expect(change([2, 3, 4], 5)).toEqual({ add: '5', drop: ['3'], spare: ['3'] })
})

it.each([
  ['its own agent', { machineId: 'own', from: '127.0.0.1', ip: '10.0.0.9' }, true],
  ['its own agent through a public address', { machineId: 'own', from: '203.0.113.1', ip: '10.0.0.1' }, true],
  ['its own agent without a machine-id', { machineId: null, from: '10.0.0.1', ip: '10.0.0.1' }, true],
  ['a clone of its template', { machineId: 'own', from: '10.0.0.2', ip: '10.0.0.2' }, false],
  ['a host behind a local proxy', { machineId: 'other', from: '127.0.0.1', ip: '10.0.0.2' }, false],
  ['its address in another network', { machineId: 'other', from: '203.0.113.2', ip: '10.0.0.1' }, false],
])("the coordinator's machine is told from others: %s", (_name, { ip, ...rest }, isSame) => {
  const { network } = scriptedInventoryOf({ name: 'one', ip })
  expect(isSameMachine({ machineId: 'own', addresses: ['10.0.0.1'] }, { ...rest, network })).toBe(isSame)
})

it("boxes with storesBackups: false store no other cluster's copies, unless an admin has chosen them", () => {
  const clusters = ['a', 'b', 'c'].map((id) => ({ ...cluster(`shop-${id}`, [id]), storesBackups: false }))
  const placed = place({ hosts, clusters }, { 'shop-a': ['b'], coordinator: ['c'] })
  expect(Object.values(placed)).toEqual([['d'], ['d'], ['d'], ['d']])
  expect(place({ hosts, clusters, isChosenByAdmin: true })['shop-a']).toHaveLength(2)
})
