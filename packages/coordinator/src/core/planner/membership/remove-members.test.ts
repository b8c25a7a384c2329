import {
  DEFAULT_OWN_FACTS,
  type HostFacts,
  type HostId,
  type HostView,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, fatalFindings } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { desiredFirewall } from '../firewall/ruleset.ts'
import { planRound } from '../plan-round.ts'
import { resolvedWithoutRemovedHosts } from '../cluster-state/without-removed-hosts.ts'
import { hostNameOf } from '../cluster-state/names.ts'

const SERVERS = ['one', 'two', 'three', 'four']
const AGENTS = ['w1', 'w2']
const [ONE, TWO, THREE, FOUR, W1, W2] = [...SERVERS, ...AGENTS].map(hostIdOf) as [
  HostId,
  HostId,
  HostId,
  HostId,
  HostId,
  HostId,
]
const hosts = [...SERVERS, ...AGENTS].map((name, index) =>
  buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
)
const converged = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: SERVERS }, agents: { names: AGENTS } }) })
    .input,
)
const leaving = (...ids: readonly HostId[]): PlannerInput => ({
  ...converged,
  resolved: { ...converged.resolved, leaving: ids },
})

/** Lists the planned actions, without the join URL and schedule updates on the remaining hosts. */
const removalSteps = (input: PlannerInput): readonly string[] =>
  plannedActions(input).filter((line) => !line.startsWith('k3s.config') && !line.startsWith('schedule.set'))
const waits = (input: PlannerInput): readonly string[] =>
  planRound(input).waits.map(
    ({ reason, on }) => `${on.map((id) => hostNameOf(input, id)).join()}: ${formatMessage(reason)}`,
  )
const bare: Partial<HostFacts> = { ...DEFAULT_OWN_FACTS, node: 'notReady' }

describe('removing a server', () => {
  const steps: readonly (readonly [what: string, facts: Partial<HostFacts>, does: readonly string[]])[] = [
    ['is drained', {}, ['node.drain one for three']],
    ['is no member any more', { node: 'cordoned' }, ['etcd.remove one for three']],
    ['loses its k3s', { node: 'cordoned', listed: 'none' }, ['k3s.uninstall three']],
    ['is not drained where its kubelet is down', { node: 'notReady' }, ['etcd.remove one for three']],
    ['loses its Node', { ...bare, listed: 'voter' }, ['node.delete one for three']],
    [
      'loses its member where that stays',
      { ...bare, node: 'absent', listed: 'voter' },
      ['etcd.remove one for three'],
    ],
    ['has left', { ...bare, node: 'absent', listed: 'none' }, []],
  ]
  it.each(steps)('plans the next step for a leaving server that %s', (_what, facts, wanted) => {
    const input = withFacts(leaving(THREE), { [THREE]: facts })
    expect([removalSteps(input), fatalFindings(input)]).toEqual([wanted, []])
  })

  it('k3s stays on a leaving host until its drain ends, even though the Node is already cordoned', () => {
    for (const id of [THREE, W1]) {
      const [drain] = planRound(leaving(id)).actions.filter(({ kind }) => kind === 'node.drain')
      const cordoned = withFacts(leaving(id), { [id]: { node: 'cordoned' } })
      const open = drain === undefined ? [] : [{ ...drain, endedAt: null }]
      expect([removalSteps({ ...cordoned, open }), removalSteps(cordoned)]).toEqual([
        [],
        [id === THREE ? 'etcd.remove one for three' : 'k3s.uninstall w1'],
      ])
    }
  })

  it('removes one server at a time', () => {
    const both = withFacts(leaving(THREE, FOUR), { [FOUR]: { ...bare, listed: 'voter' } })
    expect(removalSteps(both)).toEqual(['node.delete one for four'])
    expect(removalSteps(withFacts(both, { [FOUR]: { node: 'absent', listed: 'none' } }))).toEqual([
      'node.drain one for three',
    ])
  })

  it("a server's removal waits while another server isn't voting, and shows the voter counts", () => {
    const input = withFacts(leaving(THREE), { [TWO]: { etcd: 'unhealthy' } })
    expect(removalSteps(input)).toEqual([])
    expect(waits(input)).toContain(
      'three: removing it now would leave 2 of 4 voters, and it takes 3; not voting: two',
    )
  })

  it('removing an offline server waits for it, and tells the operator what to do', () => {
    const input = withHostsOffline(leaving(THREE), THREE)
    expect([removalSteps(input), waits(input)]).toEqual([
      [],
      [
        'three: its Drover agent is unreachable, and nothing else can uninstall k3s there: bring the host back, or add it to the spec again and apply; if three is permanently lost, run drover replace host three',
      ],
    ])
  })

  it("with five servers, a leaving server's k3s is uninstalled before its etcd member is removed", () => {
    const five = ['one', 'two', 'three', 'four', 'five']
    const many = five.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
    const all = convergedPlannerInput(
      buildPlannerInput({ hosts: many, spec: buildSpec({ servers: { names: five } }) }).input,
    )
    const input = withFacts(all, { [THREE]: { node: 'cordoned' } })
    expect(removalSteps({ ...input, resolved: { ...input.resolved, leaving: [THREE] } })).toEqual([
      'k3s.uninstall three',
    ])
  })

  it("with two servers, the leaving one's etcd member is removed before k3s is uninstalled", () => {
    const out = { ...bare, node: 'absent', listed: 'none' } as const
    const two = withFacts(leaving(TWO, THREE, FOUR), {
      [THREE]: out,
      [FOUR]: out,
      [TWO]: { node: 'cordoned' },
    })
    expect(removalSteps(two)).toEqual(['etcd.remove one for two'])
    expect([
      removalSteps(withFacts(two, { [TWO]: { listed: 'none' } })),
      fatalFindings(withFacts(two, { [TWO]: { listed: 'none' } })),
    ]).toEqual([['k3s.uninstall two'], []])
  })

  it('never starts, configures or waits for a leaving server', () => {
    const input = withFacts(leaving(THREE), {
      [THREE]: {
        k3s: { role: 'server', state: 'stopped', wasActive: true, current: false, incarnation: 1 },
        etcd: 'none',
        node: 'notReady',
        config: null,
      },
    })
    expect(removalSteps(input)).toEqual(['k3s.uninstall three'])
  })
})

describe('removal while the API is down', () => {
  const unseenHost = ({ external: { node: _node, ...external }, ...host }: HostView): HostView => ({
    ...host,
    external,
  })
  const unseen = (of: PlannerInput): PlannerInput => {
    const cut = Object.entries(of.view.hosts).map(([id, host]) => [id, unseenHost(host)] as const)
    return withFacts({ ...of, view: { ...of.view, hosts: Object.fromEntries(cut) } }, {}, 'down')
  }
  const planned = (of: PlannerInput): readonly string[] =>
    buildPlan(of).phases.flatMap(({ lines, waits: after }) => [
      ...lines.map(({ action: { kind } }) => kind),
      ...after.map(({ reason }) => formatMessage(reason)).filter((reason) => reason.includes('API')),
    ])

  it.each([
    ['an agent', W1, []],
    ['a server', THREE, ['etcd.remove', 'schedule.set']],
  ])('waits for the API and drains %s before uninstalling k3s', (_who, id, more) => {
    expect(removalSteps(unseen(leaving(id)))).toEqual([])
    expect(buildPlan(unseen(leaving(id))).findings).toEqual([])
    expect(new Set(planned(unseen(leaving(id))))).toEqual(
      new Set(["its API server isn't ready yet", 'node.drain', 'k3s.uninstall', 'node.delete', ...more]),
    )
  })
})

describe('removing agents', () => {
  it('removes agents one at a time in a small cluster, in parallel with a server', () => {
    expect(removalSteps(leaving(W1, W2, THREE))).toEqual([
      'node.drain one for w1',
      'node.drain one for three',
    ])
    expect(removalSteps(withFacts(leaving(W1, W2), { [W2]: bare }))).toEqual(['node.delete one for w2'])
  })

  it("an offline agent doesn't delay the removal of other agents", () =>
    expect(removalSteps(withHostsOffline(leaving(W1, W2), W1))).toEqual(['node.drain one for w2']))
})

describe('a removed host', () => {
  const out = { ...bare, node: 'absent', listed: 'none' } as const
  const input = withFacts(leaving(THREE), { [THREE]: out })

  it("a fully removed host is dropped from the cluster's roles and node addresses", () => {
    const resolved = resolvedWithoutRemovedHosts(input)
    expect([resolved.roles[THREE], resolved.node[THREE], resolved.leaving]).toEqual([
      undefined,
      undefined,
      undefined,
    ])
    expect(resolvedWithoutRemovedHosts({ ...input })).toBe(resolved)
  })

  it.each<[string, Partial<HostFacts>]>([
    ['its Node is there', { node: 'notReady' }],
    ['its member is listed', { listed: 'learner' }],
    ['a binary is left', { binary: { version: 'v1', sha256: '' } }],
  ])('a leaving host still counts as a cluster member while %s', (_what, facts) => {
    const still = withFacts(input, { [THREE]: facts })
    expect(resolvedWithoutRemovedHosts(still)).toBe(still.resolved)
  })

  it("a removed host's address is dropped from the other hosts' firewalls", () => {
    const spec = {
      ...converged.spec,
      firewall: { admins: ['10.9.0.0/24'], ssh: [22], window: 60, nodePorts: 'none', expose: [] },
    } as unknown as PlannerInput['spec']
    const guarded = {
      hosts: { [ONE]: { guarded: ['eth0'], coordinator: null } },
      witnesses: [],
    } as unknown as NonNullable<PlannerInput['resolved']['firewall']>
    const with4 = desiredFirewall({ spec, resolved: { ...input.resolved, firewall: guarded } }, ONE)
    const with3 = desiredFirewall(
      { spec, resolved: { ...resolvedWithoutRemovedHosts(input), firewall: guarded } },
      ONE,
    )
    expect([
      with4?.ruleset.servers.includes('10.0.0.13'),
      with3?.ruleset.servers.includes('10.0.0.13'),
    ]).toEqual([true, false])
  })
})
