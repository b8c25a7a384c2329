import { type HostFacts, type InFlightOrder, type PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { fatalFindings, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { hostConfig } from '../desired-state/host-config.ts'
import { planRound } from '../plan-round.ts'
import { faultToleranceOf } from '../cluster-state/servers.ts'
import { hostNameOf } from '../cluster-state/names.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const one = buildHost({ name: 'one' })
const others = ['two', 'three'].map((name, index) => buildHost({ name, ip: `10.0.0.${String(12 + index)}` }))
/** The first server running on SQLite, before the spec added servers. */
const alone = convergedPlannerInput(
  buildPlannerInput({ hosts: [one], spec: buildSpec({ servers: { names: ['one'] } }) }).input,
)
const onSqlite = (change: Partial<HostFacts> = {}): Partial<HostFacts> => ({
  ...convergedHostFacts(alone, ONE),
  ...change,
})
const k3s = {
  role: 'server',
  state: 'active',
  wasActive: true,
  current: true,
  incarnation: 1,
  datastore: 'sqlite',
} as const

const grown = buildPlannerInput({
  hosts: [one, ...others],
  spec: buildSpec({ servers: { names: ['one', 'two', 'three'] } }),
}).input
const requested = withFacts(grown, { [ONE]: onSqlite() }, 'up')
const withSnapshot = withFacts(
  requested,
  { [ONE]: onSqlite({ snapshots: { 'before-etcd-1': { cluster: 'home', incarnation: 1 } } }) },
  'up',
)

const disruptive = (input: PlannerInput): readonly string[] =>
  planRound(input)
    .actions.filter(({ class: stepClass, kind }) => stepClass !== 'prepare' || kind === 'snapshot.take')
    .map(({ kind, host }) => `${kind} ${hostNameOf(input, host)}`)

describe('migration from SQLite to etcd', () => {
  it('the first server takes a snapshot and migrates to etcd while the others install k3s', () => {
    expect([disruptive(requested), fatalFindings(requested)]).toEqual([['snapshot.take one'], []])
    expect([disruptive(withSnapshot), fatalFindings(withSnapshot)]).toEqual([['k3s.to-etcd one'], []])
    expect(
      planRound(withSnapshot).actions.map(({ kind, host }) => `${kind} ${hostNameOf(withSnapshot, host)}`),
    ).toContain('binary.install two')
  })

  it('uses another snapshot name when an earlier cluster left one with the same name', () => {
    const left = { 'before-etcd-1': { cluster: 'home', incarnation: 1, foreign: true } } as const
    const input = withFacts(requested, { [ONE]: onSqlite({ snapshots: left }) }, 'up')
    expect([disruptive(input), fatalFindings(input)]).toEqual([['snapshot.take one'], []])
    expect(planRound(input).actions.find(({ kind }) => kind === 'snapshot.take')?.params).toMatchObject({
      name: 'before-etcd-1-2',
    })
    const taken = withFacts(
      requested,
      { [ONE]: onSqlite({ snapshots: { ...left, 'before-etcd-1-2': { cluster: 'home', incarnation: 1 } } }) },
      'up',
    )
    expect([disruptive(taken), fatalFindings(taken)]).toEqual([['k3s.to-etcd one'], []])
  })

  it('omits cluster-init until the migration, because a reboot would migrate without a backup', () => {
    expect(Object.keys(hostConfig(withSnapshot, ONE))).not.toContain('cluster-init')
    expect(hostConfig(withSnapshot, TWO)).toMatchObject({
      server: 'https://10.0.0.11:6443',
      'etcd-disable-snapshots': true,
    })
    const [migration] = planRound(withSnapshot).actions.filter(({ kind }) => kind === 'k3s.to-etcd')
    expect(migration?.params).toMatchObject({
      cluster: 'home',
      incarnation: 1,
      config: { 'cluster-init': true, 'etcd-disable-snapshots': true },
    })
    expect(
      planRound(withSnapshot).actions.some(({ kind, host }) => kind === 'k3s.config' && host === ONE),
    ).toBe(false)
  })

  it('makes no other change while the migration runs', () => {
    const [migration] = planRound(withSnapshot).actions.filter(({ kind }) => kind === 'k3s.to-etcd')
    const open = migration === undefined ? [] : ([{ ...migration, endedAt: null }] satisfies InFlightOrder[])
    expect(disruptive({ ...withSnapshot, open })).toEqual([])
  })

  it('a pending k3s restart happens on SQLite, before the migration to etcd', () => {
    const changed = withFacts(withSnapshot, { [ONE]: { k3s: { ...k3s, current: false } } })
    const starts = planRound(changed).actions.filter(({ kind }) => kind === 'k3s.start')
    expect(starts.map(({ params }) => params)).toEqual([
      expect.objectContaining({ initialises: true, datastore: 'sqlite' }),
    ])
    expect(disruptive(changed)).toEqual(['k3s.start one'])
  })

  it.each<[string, PlannerInput, string]>([
    ['its API is down', withFacts(withSnapshot, {}, 'down'), 'api one'],
    ['its Node is not Ready', withFacts(withSnapshot, { [ONE]: { node: 'notReady' } }), 'node one'],
  ])("the first server's migration to etcd waits while %s", (_what, input, expected) => {
    expect(disruptive(input)).toEqual([])
    expect(plannedWaits(input)).toContain(expected)
  })

  it('a cluster still on SQLite has a fault tolerance of 0, even if its spec lists three servers', () => {
    expect(faultToleranceOf(withSnapshot)).toEqual({ members: 1, voters: 1, tolerates: 0 })
  })

  it("doesn't migrate again once the data is in etcd", () => {
    const migrated = withFacts(withSnapshot, {
      [ONE]: {
        k3s: { ...k3s, datastore: 'etcd' },
        etcd: 'voter',
        config: convergedHostFacts(
          withFacts(withSnapshot, { [ONE]: { k3s: { ...k3s, datastore: 'etcd' } } }),
          ONE,
        ).config,
      },
    })
    expect(
      planRound(migrated)
        .actions.filter(({ host }) => host === ONE)
        .map(({ kind }) => kind),
    ).not.toContain('k3s.to-etcd')
  })
})
