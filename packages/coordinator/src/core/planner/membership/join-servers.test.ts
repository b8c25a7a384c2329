import {
  type HostFacts,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import {
  unstartedServerFacts,
  convergedHostFacts,
  convergedPlannerInput,
  withFacts,
  withHostsOffline,
} from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, fatalFindings, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { desiredFirewall } from '../firewall/ruleset.ts'
import { planRound } from '../plan-round.ts'
import { faultToleranceOf } from '../cluster-state/servers.ts'

const NAMES = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const resolved = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: NAMES } }) }).input,
)

const stopped = {
  role: 'server',
  state: 'stopped',
  wasActive: false,
  current: false,
  incarnation: 1,
} as const
const CHANGED = { ...stopped, state: 'active', wasActive: true } as const
const prepared = (id: HostId): HostFacts => unstartedServerFacts(resolved, id)
const starting = (id: HostId): Partial<HostFacts> => ({
  ...prepared(id),
  k3s: { ...stopped, state: 'starting', current: true },
  listed: 'learner',
})
const first = withFacts(resolved, {
  [ONE]: { node: 'notReady' },
  [TWO]: prepared(TWO),
  [THREE]: prepared(THREE),
})

describe('joining servers', () => {
  it("starts and promotes a server as one change, even before the first server's Node is Ready", () => {
    expect(plannedActions(first)).toEqual(['k3s.start two', 'etcd.promote one for two'])
    expect(plannedWaits(first)).toEqual(['node one'])
    expect(planRound(first).actions.map(({ class: stepClass, change }) => [stepClass, change])).toEqual([
      ['membership', TWO],
      ['membership', TWO],
    ])
  })

  it('delays a join while another server is offline, even one with a pending config change', () => {
    const away = withHostsOffline(
      withFacts(first, {
        [TWO]: { ...convergedHostFacts(resolved, TWO), config: null, k3s: CHANGED, etcd: 'none' },
      }),
      TWO,
    )
    expect(plannedActions(away)).not.toContain('k3s.start three')
    expect(fatalFindings(away)).toEqual([])
  })

  it('the next server joins once the previous one votes in etcd, without waiting for its Node', () => {
    const learning = withFacts(first, { [TWO]: { ...starting(TWO), etcd: 'learner' } })
    expect([plannedActions(learning), plannedWaits(learning)]).toEqual([
      ['etcd.promote one for two'],
      ['member two', 'node one'],
    ])
    const voting = withFacts(first, { [TWO]: { ...starting(TWO), etcd: 'voter' } })
    expect([plannedActions(voting), plannedWaits(voting)]).toEqual([
      ['k3s.start three', 'etcd.promote one for three'],
      ['node one', 'node two'],
    ])
  })

  it('waits for k3s after a reboot, even though etcd votes and the Node still shows Ready', () => {
    const up = resolved.view.hosts[THREE]?.own.k3s ?? null
    const booted = withFacts(resolved, {
      [THREE]: { k3s: up === null ? null : { ...up, state: 'starting' }, etcd: 'voter', node: 'ready' },
    })
    expect([plannedActions(resolved), plannedWaits(resolved)]).toEqual([[], []])
    expect([plannedActions(booted), plannedWaits(booted)]).toEqual([[], ['node three']])
  })

  it("other members' reports that a joining server votes count only until its own etcd answers", () => {
    const unreported = { ...starting(TWO), etcd: 'none', listed: 'voter' } as const
    const begun = withFacts(first, { [TWO]: unreported })
    expect([plannedActions(begun), fatalFindings(begun)]).toEqual([
      ['k3s.start three', 'etcd.promote one for three'],
      [],
    ])
    expect(plannedActions(withFacts(first, { [TWO]: { ...unreported, listed: 'learner' } }))).toEqual([
      'etcd.promote one for two',
    ])
    expect(plannedActions(withFacts(first, { [TWO]: { ...unreported, etcd: 'unhealthy' } }))).toEqual([])
    expect(
      plannedActions(
        withFacts(first, { [TWO]: { ...unreported, k3s: { ...stopped, state: 'failed', current: true } } }),
      ),
    ).not.toContain('k3s.start three')
    expect(
      plannedActions(
        withFacts(first, {
          [TWO]: { ...unreported, k3s: { ...stopped, wasActive: true, state: 'starting', current: true } },
        }),
      ),
    ).toEqual([])
  })

  it("the next server joins once the previous one votes, even if that one's start step is unfinished", () => {
    const [start, promote] = planRound(first).actions
    const open = [start, promote].flatMap((action): InFlightOrder[] =>
      action === undefined ? [] : [{ ...action, endedAt: null }],
    )
    expect(
      plannedActions({ ...withFacts(first, { [TWO]: { ...starting(TWO), etcd: 'learner' } }), open }),
    ).toEqual([])
    const next = { ...withFacts(first, { [TWO]: { ...starting(TWO), etcd: 'voter' } }), open }
    expect([plannedActions(next), fatalFindings(next)]).toEqual([
      ['k3s.start three', 'etcd.promote one for three'],
      [],
    ])
  })

  it("a joining server's k3s.start is resent while its etcd.promote step is still in flight", () => {
    const promote = planRound(first).actions.find(({ kind }) => kind === 'etcd.promote')
    const open = promote === undefined ? [] : [{ ...promote, endedAt: null }]
    expect(plannedActions({ ...first, open })).toEqual(['k3s.start two'])
  })

  it.each<[string, PlannerInput, readonly string[]]>([
    ['the API is down', withFacts(first, {}, 'down'), ['api one']],
    ['etcd takes no new data', withFacts(first, { [ONE]: { etcd: 'full' } }), ['member one']],
    ["the first server doesn't vote yet", withFacts(first, { [ONE]: { etcd: 'unhealthy' } }), ['member one']],
    [
      'the next one is not prepared',
      withFacts(first, { [TWO]: { ...prepared(TWO), binary: null } }),
      ['prepared two', 'node one'],
    ],
  ])('joins no server while %s', (_what, input, expected) => {
    expect(
      plannedActions(input).filter((line) => line.startsWith('k3s.start') || line.startsWith('etcd')),
    ).toEqual([])
    expect(plannedWaits(input)).toEqual(expected)
  })

  it('promotes a learner only while all other members vote', () => {
    const three = withFacts(resolved, { [THREE]: { ...starting(THREE), etcd: 'learner' } })
    expect(plannedActions(three)).toEqual(['etcd.promote one for three'])
    expect(plannedActions(withFacts(three, { [ONE]: { etcd: 'unhealthy' } }))).toEqual([])
  })

  it('restarts a stopped server as an existing member', () => {
    const down = withFacts(resolved, {
      [TWO]: { k3s: { ...stopped, state: 'failed', wasActive: true, current: true }, etcd: 'none' },
    })
    expect(plannedActions(down)).toEqual(['k3s.start two'])
    expect(planRound(down).actions.map(({ why }) => codeAndArgs(why))).toEqual(['why.start.member host=two'])
  })

  it('plans nothing when all servers vote and every Node is Ready', () =>
    expect(planRound(resolved)).toEqual({ actions: [], waits: [], findings: [] }))
})

describe('restarts on etcd', () => {
  const older = (id: HostId): Partial<HostFacts> => ({
    k3s: { ...stopped, state: 'active', wasActive: true },
    etcd: convergedHostFacts(resolved, id).etcd,
  })

  it('restarts servers one at a time, only while all others vote', () => {
    const changed = withFacts(resolved, { [ONE]: older(ONE), [TWO]: older(TWO), [THREE]: older(THREE) })
    expect(plannedActions(changed)).toEqual(['k3s.start one'])
    const away = withFacts(changed, {
      [THREE]: { k3s: { ...stopped, state: 'active', wasActive: true, current: true }, etcd: 'unhealthy' },
    })
    expect(plannedActions(away)).toEqual([])
    expect(planRound(away).waits.map(({ reason }) => codeAndArgs(reason))).toContain('wait.member host=three')
  })

  it('a non-voting server is restarted before the voting ones', () => {
    const broken = withFacts(
      resolved,
      { [ONE]: older(ONE), [TWO]: { k3s: { ...stopped, state: 'failed', wasActive: true }, etcd: 'none' } },
      'down',
    )
    expect([plannedActions(broken), fatalFindings(broken)]).toEqual([['k3s.start two'], []])
  })
})

describe('the firewall of servers on etcd', () => {
  const withFirewall = convergedPlannerInput(
    buildPlannerInput({
      hosts,
      spec: buildSpec({ servers: { names: NAMES }, firewall: { admins: ['198.51.100.0/24'] } }),
    }).input,
  )
  const active = (id: HostId, members?: string): HostFacts['firewall'] => {
    const wanted = desiredFirewall(withFirewall, id)
    return {
      ...convergedHostFacts(withFirewall, id).firewall,
      active: { rules: wanted?.rules ?? '', members: members ?? wanted?.members ?? '' },
    }
  }
  const facts = (id: HostId): Partial<HostFacts> => ({
    ...convergedHostFacts(withFirewall, id),
    firewall: active(id),
  })

  it('the firewall opens the etcd ports to servers only, and lists them as must-stay-reachable', () => {
    const wanted = desiredFirewall(withFirewall, ONE)
    expect(wanted?.ruleset.admit).toContainEqual({ from: 'servers', proto: 'tcp', ports: ['2379-2380'] })
    expect(wanted?.keep).toEqual([22, 2379, 2380, 6443, 10_250])
  })

  it("adds a new server to every member's firewall before it joins", () => {
    const joining = withFacts(
      withFirewall,
      {
        [ONE]: facts(ONE),
        [TWO]: { ...facts(TWO), firewall: active(TWO, 'f'.repeat(64)) },
        [THREE]: { ...facts(THREE), k3s: stopped, etcd: 'none', listed: 'none', node: 'absent' },
      },
      'up',
    )
    expect(plannedActions(joining)).toEqual(['firewall.members two'])
    expect(planRound(joining).waits.map(({ reason }) => formatMessage(reason))).toContain(
      "still missing: its address in the servers' firewall",
    )
    expect(plannedActions(withFacts(joining, { [TWO]: facts(TWO) }))).toEqual([
      'k3s.start three',
      'etcd.promote one for three',
    ])
  })
})

describe('fault tolerance', () => {
  const lost = (input: PlannerInput): readonly number[] => Object.values(faultToleranceOf(input))

  it('fault tolerance is the number of voters beyond quorum, with stopped members counted in quorum', () => {
    expect(lost(resolved)).toEqual([3, 3, 1])
    expect(lost(first)).toEqual([1, 1, 0])
    expect(lost(withFacts(first, { [TWO]: { ...convergedHostFacts(resolved, TWO) } }))).toEqual([2, 2, 0])
    expect(
      lost(withFacts(resolved, { [TWO]: { etcd: 'none', k3s: { ...stopped, wasActive: true } } })),
    ).toEqual([2, 2, 0])
  })
})
