import {
  AGENT_CAPABILITY,
  type RulesetDigests,
  verifiedMemberList,
  type FirewallMemberParams,
  NO_FIREWALL,
  type PlannerInput,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { makeAction } from '../actions/action.ts'
import { describe, expect, it } from 'vitest'
import { buildOrderParams } from '../../../hosts/orders/create-order.ts'
import { desiredFirewall } from './ruleset.ts'
import { planRound } from '../plan-round.ts'

const SERVERS = ['one', 'six', 'ten'] as const
const AGENTS = ['two', 'wok', 'zen'] as const
const hosts = [...SERVERS, ...AGENTS].map((name, at) =>
  buildHost({
    name,
    ip: `10.0.0.${String(11 + at)}`,
    labels: AGENTS.some((agent) => agent === name) ? { role: 'worker' } : {},
  }),
)
const firewall = { admins: ['198.51.100.0/24'] }
const input = buildPlannerInput({
  hosts,
  spec: buildSpec({ servers: { names: [...SERVERS] }, firewall }),
}).input
const digests = (name: string): RulesetDigests => {
  const desired = desiredFirewall(input, hostIdOf(name))
  if (desired === null) throw new Error('no rules')
  return { rules: desired.rules, members: desired.members }
}
type FirewallStatus = 'staged' | 'active' | 'other' | 'unread'
const OTHER: RulesetDigests = { rules: 'a'.repeat(64), members: 'a'.repeat(64) }
const FACTS = {
  staged: (name: string) => ({ ...NO_FIREWALL, staged: digests(name) }),
  active: (name: string) => ({ ...NO_FIREWALL, active: digests(name) }),
  unread: () => ({ ...NO_FIREWALL, unread: { why: 'nft is busy', traces: true } }),
  other: () => ({ ...NO_FIREWALL, staged: OTHER }),
}
const withStatuses = (of: Readonly<Record<string, FirewallStatus | undefined>>): PlannerInput =>
  withFacts(
    input,
    Object.fromEntries(
      Object.entries(of).flatMap(([name, status]) =>
        status === undefined ? [] : [[hostIdOf(name), { firewall: FACTS[status](name) }]],
      ),
    ),
  )
const offline = (of: PlannerInput, ...names: readonly string[]): PlannerInput => {
  const cut = Object.entries(of.view.hosts).map(
    ([id, host]) =>
      [id, names.includes(host.name) ? { ...host, online: { value: false, seenAt: 0 } } : host] as const,
  )
  return { ...of, view: { ...of.view, hosts: Object.fromEntries(cut) } }
}
const ordered = (
  of: PlannerInput,
  kind: 'firewall.stage' | 'firewall.commit' | 'k3s.start',
  name: string,
): PlannerInput => {
  const host = hostIdOf(name)
  return {
    ...of,
    open: [
      { key: `${kind}@${host}#{}`, kind, params: {}, host, class: 'prepare', change: null, endedAt: null },
    ],
  }
}
const staged = (of: PlannerInput): readonly string[] =>
  planRound(of)
    .actions.filter(({ kind }) => kind === 'firewall.stage')
    .map(({ host }) => of.view.hosts[host]?.name ?? '')
    .toSorted()

describe('the firewall.stage action', () => {
  const stageOf = (of: PlannerInput) => planRound(of).actions.find(({ kind }) => kind === 'firewall.stage')

  it("the firewall.stage action refers to members by digest, so it doesn't grow with the cluster", () => {
    const action = stageOf(input)
    expect(action?.params).toMatchObject({
      members: { digest: digests('two').members, nodes: 6, servers: 3 },
    })
    expect(action?.key).not.toContain('10.0.0.16')
  })

  it('firewall.stage is sent with the member list that matches its digest, and throws on a mismatch', () => {
    const action = stageOf(input)
    if (action === undefined) throw new Error('nothing to stage')
    const params = buildOrderParams(action, {
      resolved: input.resolved,
      ca: null,
      capability: AGENT_CAPABILITY,
    }) as FirewallMemberParams
    expect(verifiedMemberList(params).nodes).toHaveLength(6)
    const { [hostIdOf('zen')]: _left, ...node } = input.resolved.node
    expect(() =>
      buildOrderParams(action, {
        resolved: { ...input.resolved, node },
        ca: null,
        capability: AGENT_CAPABILITY,
      }),
    ).toThrow("members that the cluster doesn't have")
    const commit = makeAction(['firewall.commit', action.host], { rules: 'a'.repeat(64) }, action.why)
    expect(
      buildOrderParams(commit, { resolved: null, ca: 'b'.repeat(64), capability: AGENT_CAPABILITY }),
    ).toEqual({
      rules: 'a'.repeat(64),
    })
  })
})

describe('firewall rollout order', () => {
  it('tries new rules on one agent first', () => expect(staged(input)).toEqual(['two']))

  it('a server that went off during an old trial holds the others back, unless the cluster has moved since', () => {
    const claim = { cluster: 'home', incarnation: 1, seed: input.resolved.seed }
    const statuses = withStatuses({ two: 'active', wok: 'active', zen: 'active', ten: 'other' })
    const before = offline(withFacts(statuses, { [hostIdOf('ten')]: { claim } }), 'ten')
    expect(staged(before)).toEqual([])
    expect(staged({ ...before, resolved: { ...before.resolved, incarnation: 2 } })).toEqual(['one'])
  })

  it('no other host tries new firewall rules while the first host is still trying them', () => {
    expect(staged(withStatuses({ two: 'staged' }))).toEqual([])
    expect(staged(ordered(input, 'firewall.stage', 'two'))).toEqual([])
  })

  it('tries the rules on all agents and one server once the first agent confirms them', () =>
    expect(staged(withStatuses({ two: 'active' }))).toEqual(['one', 'wok', 'zen']))

  it('moves to the next server after the previous one confirms the rules', () => {
    expect(staged(withStatuses({ two: 'active', wok: 'active', zen: 'active', one: 'staged' }))).toEqual([])
    expect(staged(withStatuses({ two: 'active', wok: 'active', zen: 'active', one: 'active' }))).toEqual([
      'six',
    ])
  })

  it("the next server tries new rules only after the previous one's firewall.commit step has ended", () => {
    const kept = withStatuses({ two: 'active', wok: 'active', zen: 'active', one: 'active' })
    expect(staged(ordered(kept, 'firewall.commit', 'one'))).toEqual([])
  })

  it('the firewall rollout skips offline agents, and starts with a server if all are offline', () => {
    expect(staged(offline(input, 'two'))).toEqual(['wok'])
    expect(staged(offline(input, ...AGENTS))).toEqual(['one'])
  })

  it('a server that is still trying outdated firewall rules gets the new rules first', () => {
    expect(staged(withStatuses({ two: 'active', wok: 'active', zen: 'active', six: 'other' }))).toEqual([
      'six',
    ])
  })

  it("starts no server trial while another server can't read its firewall", () => {
    expect(staged(withStatuses({ two: 'active', wok: 'active', zen: 'unread', one: 'unread' }))).toEqual([])
    expect(planRound(withStatuses({ zen: 'unread' })).waits.map(({ key }) => key)).toContain(
      `unread@${hostIdOf('zen')}`,
    )
  })

  it('no rollout state puts two servers on trial at once or commits untested firewall rules', () => {
    const statuses: readonly FirewallStatus[] = ['staged', 'active', 'other', 'unread']
    for (let seed = 0; seed < 400; seed += 1) {
      const one = [...SERVERS][seed % 3] ?? 'one'
      const agents = AGENTS.map((name, at) => [name, statuses[(seed + at * 7) % 4]] as const)
      const others = SERVERS.filter((name) => name !== one).map(
        (name, at) => [name, (seed >> at) % 2 === 0 ? 'active' : undefined] as const,
      )
      const of = withStatuses({
        ...Object.fromEntries<FirewallStatus | undefined>([...agents, ...others]),
        [one]: statuses[(seed >> 2) % 4],
      })
      for (const open of ['firewall.commit', 'firewall.stage', 'k3s.start'] as const) {
        const codes = planRound(ordered(of, open, one)).findings.map(({ said: message }) => message.code)
        expect(codes).not.toContain('finding.two-firewalls')
        expect(codes).not.toContain('finding.unwitnessed')
      }
    }
  })
})
