import {
  type Action,
  type HostId,
  NO_FIREWALL,
  type PlannerInput,
  formatMessage,
  STEPS,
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

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const SIX = hostIdOf('six')
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'six', ip: '10.0.0.16' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const input = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: ['one', 'six'] } }) }).input,
)
const why = { code: 'wait.node.ends', args: {} } as const
const start = (host: HostId, role: 'server' | 'agent'): Action =>
  makeAction(
    ['k3s.start', host],
    { role, cluster: input.spec.cluster, incarnation: 1, initialises: host === ONE, datastore: 'sqlite' },
    why,
  )
const uninstall = (host: HostId): Action =>
  makeAction(
    ['k3s.uninstall', host],
    { role: 'server', cluster: input.spec.cluster, request: `req-${'a'.repeat(16)}` as never },
    why,
  )
const violationsOf = (of: PlannerInput, actions: readonly Action[]): readonly string[] =>
  checkInvariants(of, actions).map(({ level, said: message }) => `${level} ${formatMessage(message)}`)
const deletion = buildRequest('delete-cluster')

describe('checkInvariants', () => {
  it('accepts one server change at a time', () =>
    expect(violationsOf(input, [start(ONE, 'server'), start(TWO, 'agent')])).toEqual([]))

  it('rejects two server changes at once, including one in flight', () => {
    expect(violationsOf(input, [start(ONE, 'server'), start(SIX, 'server')])).toEqual([
      'fatal two servers would change at once: one and six',
    ])
    const open = [
      {
        key: 'k3s.start@x#{}',
        kind: 'k3s.start',
        params: {},
        host: SIX,
        class: 'disrupt',
        change: SIX,
        endedAt: null,
      },
    ] as const
    expect(violationsOf({ ...input, open }, [start(ONE, 'server')])).toEqual([
      'fatal two servers would change at once: six and one',
    ])
    expect(violationsOf({ ...input, open }, [start(SIX, 'server')])).toEqual([])
    const both = [
      ...open,
      {
        key: 'k3s.start@y#{}',
        kind: 'k3s.start',
        params: {},
        host: ONE,
        class: 'membership',
        change: ONE,
        endedAt: null,
      },
    ] as const
    expect(violationsOf({ ...input, open: both }, [])).toEqual([])
    expect(violationsOf({ ...input, open: both }, [start(ONE, 'server')])).toHaveLength(1)
  })

  it('cluster deletion may uninstall all servers at once, but only after the agents', () => {
    const deleting = { ...input, requests: [deletion] }
    const bare = withFacts(deleting, { [TWO]: { claim: null } })
    expect(violationsOf(bare, [uninstall(ONE), uninstall(SIX)])).toEqual([])
    expect(violationsOf(deleting, [uninstall(ONE)])).toEqual([
      'fatal one, a server of cluster home, would be removed while two is still a member',
    ])
  })

  it('rejects an action on a host that is offline, unknown, cloned or has stale facts', () => {
    const away = { ...input, now: 45_001 }
    expect(violationsOf(away, [start(TWO, 'agent')])).toEqual([
      'fatal two would get k3s.start although it is unreachable, its last report is old, or another machine is using its key',
    ])
    expect(violationsOf(input, [start(hostIdOf('nobody'), 'agent')])).toEqual([
      expect.stringMatching(/^fatal h-.* would get k3s\.start although/),
    ])
    const host = input.view.hosts[TWO]
    const offline = host === undefined ? {} : { [TWO]: { ...host, online: { value: false, seenAt: 0 } } }
    expect(
      violationsOf({ ...input, view: { ...input.view, hosts: { ...input.view.hosts, ...offline } } }, [
        start(TWO, 'agent'),
      ]),
    ).toHaveLength(1)
    const cloned = host === undefined ? {} : { [TWO]: { ...host, clone: true as const } }
    expect(
      violationsOf({ ...input, view: { ...input.view, hosts: { ...input.view.hosts, ...cloned } } }, [
        start(TWO, 'agent'),
      ]),
    ).toHaveLength(1)
  })

  it('rejects adding a default route to a host that has one', () => {
    const keep = makeAction(['route.keep', TWO], { services: '10.43.0.0/16', iface: 'eth0' }, why)
    expect(violationsOf(input, [keep])).toEqual([
      'fatal two would get a default route, although it may already have one',
    ])
    expect(violationsOf(withFacts(input, { [TWO]: { route: 'none' } }), [keep])).toEqual([])
  })

  it('rejects a second initialization of the cluster', () => {
    const reinstalled = withFacts(input, { [ONE]: { k3s: null } })
    expect(violationsOf(reinstalled, [start(ONE, 'server')])).toEqual([
      'fatal one would create cluster home a second time: it has already run on six',
    ])
    const older = { ...reinstalled, resolved: { ...reinstalled.resolved, incarnation: 2 } }
    expect(violationsOf(older, [start(ONE, 'server')])).toEqual([
      'fatal one would start in the restored cluster while six is still running the old one',
    ])
  })

  it('rejects initializing a cluster while another server is recorded as first, except in a restore', () => {
    const promised = withFacts(input, {
      [ONE]: { k3s: null },
      [TWO]: { k3s: null },
      [SIX]: { k3s: null, claim: { cluster: input.spec.cluster, incarnation: 1, seed: SIX } },
    })
    expect(violationsOf(promised, [start(ONE, 'server')])).toEqual([
      'fatal one would create cluster home, but six is already set to do that',
    ])
    expect(
      violationsOf({ ...promised, requests: [buildRequest('restore')] }, [start(ONE, 'server')]),
    ).toEqual([])
  })

  it("rejects a restore that wasn't requested or isn't on the first server", () => {
    const params = {
      cluster: input.spec.cluster,
      incarnation: 2,
      seed: ONE,
      datastore: 'sqlite' as const,
      snapshot: 'first',
      sha256: 'c'.repeat(64),
      request: `req-${'a'.repeat(16)}` as never,
    }
    const asked = { ...input, requests: [buildRequest('restore')] }
    const [one, six] = [ONE, SIX].map((host) => makeAction(['k3s.restore', host], params, why))
    expect(violationsOf(asked, one === undefined ? [] : [one])).toEqual([])
    expect(violationsOf(input, one === undefined ? [] : [one])).toEqual([
      'fatal one would have its data replaced by a snapshot, but nobody asked for that',
    ])
    expect(violationsOf(asked, six === undefined ? [] : [six])).toEqual([
      'fatal six would have its data replaced by a snapshot, but nobody asked for that',
    ])
  })

  it('rejects committing unprobed firewall rules, and trials on two servers at once', () => {
    const rules = 'a'.repeat(64)
    const staged = { ...NO_FIREWALL, staged: { rules, members: rules } }
    const commit = makeAction(['firewall.commit', ONE], { rules }, why)
    const untried = ['fatal one would keep firewall rules that nothing has tested from outside']
    expect(violationsOf(withFacts(input, { [ONE]: { firewall: staged } }), [commit])).toEqual(untried)
    expect(
      violationsOf(withFacts(input, { [ONE]: { firewall: staged, witnessed: 'b'.repeat(64) } }), [commit]),
    ).toEqual(untried)
    expect(violationsOf(withFacts(input, { [ONE]: { witnessed: rules } }), [commit])).toEqual(untried)
    expect(
      violationsOf(withFacts(input, { [ONE]: { firewall: staged, witnessed: rules } }), [commit]),
    ).toEqual([])
    const stage = (host: HostId): Action =>
      makeAction(['firewall.stage', host], STEPS['firewall.stage'].example, why)
    const two = ['fatal new firewall rules would be tested on two servers at once: one and six']
    expect(violationsOf(input, [stage(ONE), stage(SIX)])).toEqual(two)
    expect(violationsOf(withFacts(input, { [ONE]: { firewall: staged } }), [stage(SIX)])).toEqual(two)
    const open = [{ ...stage(ONE), endedAt: null }] as const
    expect(violationsOf({ ...input, open }, [stage(SIX)])).toEqual(two)
    expect(violationsOf(input, [stage(ONE), stage(TWO)])).toEqual([])
  })

  it('rejects an agent joining before the API is up', () => {
    expect(violationsOf(withFacts(input, {}, 'down'), [start(TWO, 'agent')])).toEqual([
      'fatal two would join before one is up',
    ])
  })
})
