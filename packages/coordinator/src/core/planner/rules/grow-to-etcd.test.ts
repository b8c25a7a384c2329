import { type HostFacts, type OpenOrder, type PlanInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledFacts, settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { fatal, waits } from '@drover/test/kit/builders/plan-lines.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { hostConfig } from '../actions/host-config.ts'
import { planCluster } from '../plan-cluster.ts'
import { toleranceOf } from '../servers/tolerance.ts'
import { nameOf } from '../servers/name-of.ts'

const [ONE, TWO] = [hostIdOf('one'), hostIdOf('two')]
const one = buildHost({ name: 'one' })
const others = ['two', 'three'].map((name, index) => buildHost({ name, ip: `10.0.0.${String(12 + index)}` }))
/** The first server running on SQLite, before the spec added servers. */
const alone = settledInput(
  buildInput({ hosts: [one], spec: buildSpec({ servers: { names: ['one'] } }) }).input,
)
const onSqlite = (change: Partial<HostFacts> = {}): Partial<HostFacts> => ({
  ...settledFacts(alone, ONE),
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

const grown = buildInput({
  hosts: [one, ...others],
  spec: buildSpec({ servers: { names: ['one', 'two', 'three'] } }),
}).input
const asked = withFacts(grown, { [ONE]: onSqlite() }, 'up')
const kept = withFacts(
  asked,
  { [ONE]: onSqlite({ snapshots: { 'before-etcd-1': { cluster: 'home', incarnation: 1 } } }) },
  'up',
)

const disruptive = (input: PlanInput): readonly string[] =>
  planCluster(input)
    .actions.filter(({ class: stepClass, kind }) => stepClass !== 'prepare' || kind === 'snapshot.take')
    .map(({ kind, host }) => `${kind} ${nameOf(input, host)}`)

describe('migration from SQLite to etcd', () => {
  it('takes a snapshot, then migrates, while the other servers are prepared', () => {
    expect([disruptive(asked), fatal(asked)]).toEqual([['snapshot.take one'], []])
    expect([disruptive(kept), fatal(kept)]).toEqual([['k3s.to-etcd one'], []])
    expect(planCluster(kept).actions.map(({ kind, host }) => `${kind} ${nameOf(kept, host)}`)).toContain(
      'binary.install two',
    )
  })

  it('uses another snapshot name when an earlier cluster left one with the same name', () => {
    const left = { 'before-etcd-1': { cluster: 'home', incarnation: 1, foreign: true } } as const
    const input = withFacts(asked, { [ONE]: onSqlite({ snapshots: left }) }, 'up')
    expect([disruptive(input), fatal(input)]).toEqual([['snapshot.take one'], []])
    expect(planCluster(input).actions.find(({ kind }) => kind === 'snapshot.take')?.params).toMatchObject({
      name: 'before-etcd-1-2',
    })
    const taken = withFacts(
      asked,
      { [ONE]: onSqlite({ snapshots: { ...left, 'before-etcd-1-2': { cluster: 'home', incarnation: 1 } } }) },
      'up',
    )
    expect([disruptive(taken), fatal(taken)]).toEqual([['k3s.to-etcd one'], []])
  })

  it('omits cluster-init until the migration, because a reboot would migrate without a backup', () => {
    expect(Object.keys(hostConfig(kept, ONE))).not.toContain('cluster-init')
    expect(hostConfig(kept, TWO)).toMatchObject({
      server: 'https://10.0.0.11:6443',
      'etcd-disable-snapshots': true,
    })
    const [move] = planCluster(kept).actions.filter(({ kind }) => kind === 'k3s.to-etcd')
    expect(move?.params).toMatchObject({
      cluster: 'home',
      incarnation: 1,
      config: { 'cluster-init': true, 'etcd-disable-snapshots': true },
    })
    expect(planCluster(kept).actions.some(({ kind, host }) => kind === 'k3s.config' && host === ONE)).toBe(
      false,
    )
  })

  it('makes no other change while the migration runs', () => {
    const [move] = planCluster(kept).actions.filter(({ kind }) => kind === 'k3s.to-etcd')
    const open =
      move === undefined
        ? []
        : ([
            { key: move.key, host: move.host, class: move.class, change: move.change, endedAt: null },
          ] satisfies OpenOrder[])
    expect(disruptive({ ...kept, open })).toEqual([])
  })

  it('applies a pending restart on SQLite first', () => {
    const changed = withFacts(kept, { [ONE]: { k3s: { ...k3s, current: false } } })
    const starts = planCluster(changed).actions.filter(({ kind }) => kind === 'k3s.start')
    expect(starts.map(({ params }) => params)).toEqual([
      expect.objectContaining({ initialises: true, datastore: 'sqlite' }),
    ])
    expect(disruptive(changed)).toEqual(['k3s.start one'])
  })

  it.each<[string, PlanInput, string]>([
    ['its API is down', withFacts(kept, {}, 'down'), 'api one'],
    ['its Node is not Ready', withFacts(kept, { [ONE]: { node: 'notReady' } }), 'node one'],
  ])('delays the migration while %s', (_what, input, expected) => {
    expect(disruptive(input)).toEqual([])
    expect(waits(input)).toContain(expected)
  })

  it('tolerates no server failure before the migration', () => {
    expect(toleranceOf(kept)).toEqual({ members: 1, voters: 1, tolerates: 0 })
  })

  it("doesn't migrate again once the data is in etcd", () => {
    const moved = withFacts(kept, {
      [ONE]: {
        k3s: { ...k3s, datastore: 'etcd' },
        etcd: 'voter',
        config: settledFacts(withFacts(kept, { [ONE]: { k3s: { ...k3s, datastore: 'etcd' } } }), ONE).config,
      },
    })
    expect(
      planCluster(moved)
        .actions.filter(({ host }) => host === ONE)
        .map(({ kind }) => kind),
    ).not.toContain('k3s.to-etcd')
  })
})
