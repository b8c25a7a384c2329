import {
  type Action,
  type HostFacts,
  type HostId,
  NameSchema,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkInvariants } from './check-invariants.ts'

const NAMES = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const input = convergedPlannerInput(
  buildPlannerInput({
    hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)
const why = { code: 'wait.node.ends', args: {} } as const
const { cluster } = input.spec
const violationsOf = (of: PlannerInput, ...actions: readonly Action[]): readonly string[] =>
  checkInvariants(of, actions).map(({ level, said: message }) => `${level} ${formatMessage(message)}`)
const start = (host: HostId): Action =>
  makeAction(
    ['k3s.start', host],
    { role: 'server', cluster, incarnation: 1, initialises: host === ONE, datastore: 'etcd' },
    why,
  )
const uninstall = (host: HostId): Action =>
  makeAction(
    ['k3s.uninstall', host],
    { role: 'server', cluster, request: `req-${'a'.repeat(16)}` as never },
    why,
  )
const promote = (from: HostId): Action => ({
  ...makeAction(
    ['etcd.promote', from],
    { cluster, incarnation: 1, member: THREE, node: NameSchema.parse('three'), ip: '10.0.0.13' },
    why,
  ),
  change: THREE,
})
const fresh: Partial<HostFacts> = { k3s: null, etcd: 'none' }
const joining = withFacts(input, { [THREE]: fresh })

describe('etcd membership invariants', () => {
  it('accepts a join while all other members vote', () =>
    expect(violationsOf(joining, start(THREE), promote(ONE))).toEqual([]))

  it.each<[string, Partial<HostFacts>]>([
    ['learns', { etcd: 'learner' }],
    ['is not healthy', { etcd: 'unhealthy' }],
    ['does not answer', { etcd: 'none' }],
  ])('rejects a join while another member %s', (_what, facts) => {
    const two = ["fatal three would join etcd while two isn't voting"]
    expect(violationsOf(withFacts(joining, { [TWO]: facts }), start(THREE))).toEqual(two)
    expect(violationsOf(withFacts(joining, { [TWO]: facts }), promote(ONE))).toEqual(two)
  })

  it('rejects an etcd join while another member is offline, even if it last reported as a voter', () => {
    const host = joining.view.hosts[TWO]
    const away = host === undefined ? {} : { [TWO]: { ...host, online: { value: false, seenAt: 0 } } }
    expect(
      violationsOf(
        { ...joining, view: { ...joining.view, hosts: { ...joining.view.hosts, ...away } } },
        start(THREE),
      ),
    ).toEqual(["fatal three would join etcd while two isn't voting"])
  })

  it('rejects a join while the API is down, and a promotion by a non-voter', () => {
    expect(violationsOf(withFacts(joining, {}, 'down'), start(THREE))).toEqual([
      "fatal three would join etcd while the API isn't responding",
    ])
    expect(violationsOf(withFacts(joining, { [TWO]: { ...fresh } }), promote(TWO))).toEqual([
      'fatal two would promote three to voter without being one itself',
    ])
  })

  it('accepts starting a stopped member again', () => {
    const down = withFacts(input, { [TWO]: { etcd: 'none' }, [THREE]: { etcd: 'none' } }, 'down')
    expect(violationsOf(down, start(TWO))).toEqual([])
  })

  it('rejects a restart or uninstall that would lose quorum, and shows the counts', () => {
    expect(violationsOf(input, start(ONE))).toEqual([])
    const one = withFacts(input, { [TWO]: { etcd: 'none' } })
    expect(violationsOf(one, start(ONE))).toEqual([
      'fatal stopping one would leave 1 of 3 etcd voters, and it takes 2',
    ])
    expect(violationsOf({ ...one, resolved: { ...one.resolved, leaving: [ONE] } }, uninstall(ONE))).toEqual([
      'fatal stopping one would leave 1 of 3 etcd voters, and it takes 2',
    ])
    expect(violationsOf(one, start(TWO))).toEqual([])
  })

  it('cluster deletion may uninstall all etcd members despite losing quorum', () => {
    const deletion = buildRequest('delete-cluster')
    expect(
      violationsOf({ ...input, requests: [deletion] }, uninstall(ONE), uninstall(TWO), uninstall(THREE)),
    ).toEqual([])
  })

  it('allows restarting the only member, or one of two while the other votes', () => {
    const alone = withFacts(input, { [TWO]: fresh, [THREE]: fresh })
    expect(violationsOf(alone, start(ONE))).toEqual([])
    expect(violationsOf(joining, start(ONE))).toEqual([])
    expect(violationsOf(withFacts(joining, { [TWO]: { etcd: 'unhealthy' } }), start(ONE))).toEqual([
      'fatal stopping one would leave 0 of 2 etcd voters, and it takes 2',
    ])
  })

  it("the next server may join once the previous one votes, even if that one's step is unfinished", () => {
    const open = [{ ...start(TWO), host: TWO, class: 'membership', change: TWO, endedAt: null }] as const
    const { k3s = null } = joining.view.hosts[TWO]?.own ?? {}
    const first = k3s === null ? {} : { k3s: { ...k3s, state: 'starting' as const, wasActive: false } }
    const twoChanges = 'fatal two servers would change at once: two and three'
    expect(violationsOf({ ...withFacts(joining, { [TWO]: first }), open }, start(THREE))).toEqual([])
    const learns = withFacts(joining, { [TWO]: { ...first, etcd: 'learner' } })
    expect(violationsOf({ ...learns, open }, start(THREE))).toContain(twoChanges)
    // For a server that was up before, voting doesn't show that its start step is done: it votes until it
    // restarts.
    expect(violationsOf({ ...joining, open }, start(THREE))).toEqual([twoChanges])
  })
})
