import { type Action, type HostFacts, type HostId, type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { configAfterEtcdMigration } from '../desired-state/host-config.ts'
import { checkInvariants } from './check-invariants.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const hosts = ['one', 'two', 'three'].map((name, index) =>
  buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
)
const resolved = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: ['one', 'two', 'three'] } }) }).input,
)
const k3s = {
  role: 'server',
  state: 'active',
  wasActive: true,
  current: true,
  incarnation: 1,
  datastore: 'sqlite',
} as const
const fresh: Partial<HostFacts> = { k3s: null, etcd: 'none' }
const snapshots = { 'before-etcd-1': { cluster: 'home', incarnation: 1 } } as const
const requested = withFacts(
  resolved,
  {
    [ONE]: { ...convergedHostFacts(resolved, ONE), k3s, etcd: 'none', snapshots },
    [TWO]: fresh,
    [hostIdOf('three')]: fresh,
  },
  'up',
)

const why = { code: 'wait.node.ends', args: {} } as const
const { cluster } = requested.spec
const violationsOf = (of: PlannerInput, ...actions: readonly Action[]): readonly string[] =>
  checkInvariants(of, actions).map(({ level, said: message }) => `${level} ${formatMessage(message)}`)
const migrate = (host: HostId): Action =>
  makeAction(
    ['k3s.to-etcd', host],
    { cluster, incarnation: 1, config: configAfterEtcdMigration(requested) },
    why,
  )
const WRONG = (host: string): string =>
  `fatal k3s.to-etcd on ${host} would move data to etcd that isn't the first server's SQLite data, or is already in etcd`

describe('invariants of the migration to etcd', () => {
  it('accepts migrating the first server after a snapshot', () =>
    expect(violationsOf(requested, migrate(ONE))).toEqual([]))

  it.each<[string, PlannerInput, HostId, readonly string[]]>([
    ['of another host', withFacts(requested, { [TWO]: { k3s, snapshots } }), TWO, [WRONG('two')]],
    [
      'a second time',
      withFacts(requested, { [ONE]: { k3s: { ...k3s, datastore: 'etcd' } } }),
      ONE,
      [WRONG('one')],
    ],
    ['while somebody has an etcd', withFacts(requested, { [TWO]: { etcd: 'voter' } }), ONE, [WRONG('one')]],
    [
      'of an earlier life',
      withFacts(requested, {
        [ONE]: { claim: { ...convergedHostFacts(requested, ONE).claim, incarnation: 2 } as never },
      }),
      ONE,
      [WRONG('one')],
    ],
    [
      'without a snapshot',
      withFacts(requested, { [ONE]: { snapshots: {} } }),
      ONE,
      ['fatal there is no snapshot of one from before its move to etcd'],
    ],
  ])('rejects a SQLite-to-etcd migration %s', (...[, input, host, expected]) =>
    expect(violationsOf(input, migrate(host))).toEqual(expected),
  )

  it('rejects another server change during the migration', () => {
    const start = makeAction(
      ['k3s.start', TWO],
      { role: 'server', cluster, incarnation: 1, initialises: false, datastore: 'etcd' },
      why,
    )
    expect(violationsOf(requested, migrate(ONE), start)).toContain(
      'fatal two servers would change at once: one and two',
    )
  })

  it('rejects a config or start that would make k3s migrate without a backup', () => {
    const config = makeAction(
      ['k3s.config', ONE],
      {
        role: 'server',
        claim: { cluster, incarnation: 1, seed: ONE },
        config: configAfterEtcdMigration(requested),
      },
      why,
    )
    const start = makeAction(
      ['k3s.start', ONE],
      { role: 'server', cluster, incarnation: 1, initialises: true, datastore: 'etcd' },
      why,
    )
    expect(violationsOf(requested, config)).toEqual([
      'fatal k3s.config on one would make k3s move its SQLite data to etcd without a rollback copy',
    ])
    expect(violationsOf(requested, start)).toEqual([
      'fatal k3s.start on one would make k3s move its SQLite data to etcd without a rollback copy',
    ])
  })
})
