import {
  type HostFacts,
  type HostId,
  type PlannerInput,
  formatMessage,
  renderK3sConfig,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import {
  convergedHostFacts,
  convergedPlannerInput,
  withFacts,
  withHostsOffline,
} from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { joinUrl } from '../desired-state/host-config.ts'
import { planRound } from '../plan-round.ts'

const SERVERS = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const FOUR = hostIdOf('four')
const hosts = [...SERVERS, 'four'].map((name, index) =>
  buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
)
const spec = buildSpec({ servers: { names: SERVERS }, agents: { names: ['four'] } })
const bare = buildPlannerInput({ hosts, spec }).input
const resolved = convergedPlannerInput(bare)
const url = (last: number): string => `https://10.0.0.${String(last)}:6443`

/** Builds the facts of a host on which k3s hasn't run yet, with a join URL in its config. */
const prepared = (id: HostId, server: string): Partial<HostFacts> => ({
  k3s: { role: 'server', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
  etcd: 'none',
  listed: 'none',
  config: { text: renderK3sConfig({ server }), overridden: {} },
  claim: convergedHostFacts(resolved, id).claim,
})
const does = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(({ kind, why }) => `${kind} ${formatMessage(why)}`)

describe('joinUrl', () => {
  it('before any server votes, hosts join through the first server, which has no join URL itself', () => {
    expect([ONE, TWO, THREE, FOUR].map((id) => joinUrl(bare, id))).toEqual([null, url(11), url(11), url(11)])
  })

  it('gives the first server a join URL once another server votes, without a restart', () => {
    const alone = withFacts(resolved, { [ONE]: { config: { text: renderK3sConfig({}), overridden: {} } } })
    expect(joinUrl(alone, ONE)).toBe(url(12))
    const text = convergedHostFacts(resolved, ONE).config?.text.replace(/^server: .*\n/m, '') ?? ''
    const without = withFacts(resolved, { [ONE]: { config: { text, overridden: {} } } })
    expect(does(without)).toEqual([
      `k3s.config if one ever loses its data, it rejoins through ${url(12)} instead of starting a second cluster; nothing restarts`,
    ])
  })

  it("keeps a joined host's URL even when that server is offline", () => {
    const gone = withHostsOffline(withHostsOffline(resolved, ONE), TWO)
    expect([ONE, TWO, THREE, FOUR].map((id) => joinUrl(gone, id))).toEqual([
      url(12),
      url(11),
      url(11),
      url(11),
    ])
    expect(planRound(withHostsOffline(resolved, ONE))).toEqual({ actions: [], waits: [], findings: [] })
  })

  it("a host that hasn't joined yet joins through a voting server, even if its config names another", () => {
    const late = withFacts(withHostsOffline(resolved, ONE), {
      [THREE]: prepared(THREE, url(11)),
      [FOUR]: { ...prepared(FOUR, url(11)), k3s: null },
    })
    expect([joinUrl(late, THREE), joinUrl(late, FOUR)]).toEqual([url(12), url(12)])
    const back = withFacts(resolved, { [FOUR]: prepared(FOUR, url(13)) })
    expect(joinUrl(back, FOUR)).toBe(url(13))
  })

  it('a join URL that points to a removed server is replaced without restarting k3s', () => {
    const { [ONE]: _one, ...roles } = resolved.resolved.roles
    const fewer = { ...resolved, resolved: { ...resolved.resolved, roles, seed: TWO } }
    expect([joinUrl(fewer, TWO), joinUrl(fewer, THREE), joinUrl(fewer, FOUR)]).toEqual([
      url(13),
      url(12),
      url(12),
    ])
    const claimed = withFacts(
      fewer,
      Object.fromEntries(
        [TWO, THREE, FOUR].map((id) => [
          id,
          { claim: { ...convergedHostFacts(resolved, id).claim, seed: TWO } },
        ]),
      ) as Record<HostId, Partial<HostFacts>>,
    )
    expect(does(claimed)).toContain(
      `k3s.config four now finds its cluster through ${url(12)}; nothing restarts`,
    )
  })

  it('on SQLite, agents join through the only server, which has no join URL itself', () => {
    const sqlite = convergedPlannerInput(
      buildPlannerInput({
        hosts: hosts.slice(0, 2),
        spec: buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } }),
      }).input,
    )
    expect([joinUrl(sqlite, ONE), joinUrl(sqlite, TWO)]).toEqual([null, url(11)])
  })
})

describe('with the first server offline', () => {
  const gone = withHostsOffline(resolved, ONE)
  const ask = (input: PlannerInput, server?: HostId): PlannerInput => ({
    ...input,
    requests: [buildRequest('kubeconfig', server === undefined ? {} : { server })],
  })
  const reads = (input: PlannerInput): readonly unknown[] =>
    planRound(input).actions.map(({ host, params }) => [
      host,
      (params as { readonly server?: unknown }).server,
    ])

  it("the planner doesn't wait for an offline first server, even when its Node is NotReady", () => {
    expect(planRound(withFacts(gone, { [ONE]: { node: 'notReady' } }))).toEqual({
      actions: [],
      waits: [],
      findings: [],
    })
    expect(
      planRound(withFacts(resolved, { [ONE]: { node: 'notReady' } })).waits.map(({ key }) => key),
    ).toEqual([`node@${ONE}`])
  })

  it('with the first server offline, a kubeconfig is read from another but keeps the usual endpoint', () => {
    expect(reads(ask(resolved))).toEqual([[ONE, url(11)]])
    expect(reads(ask(gone))).toEqual([[TWO, url(11)]])
  })

  it('a kubeconfig request that names a server is read from that server and points to it', () => {
    expect(reads(ask(gone, THREE))).toEqual([[THREE, url(13)]])
    expect([reads(ask(gone, ONE)), planRound(ask(gone, ONE)).waits.map(({ key }) => key)]).toEqual([
      [],
      [`offline@${ONE}`],
    ])
  })

  it("with the first server offline, a new agent is configured and waits for another server's API", () => {
    const late = withFacts(gone, {
      [FOUR]: {
        k3s: { role: 'agent', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
        node: 'absent',
        config: { text: '', overridden: {} },
      },
    })
    expect(does(late)).toEqual(["k3s.config the settings on four don't match the spec"])
    const down = withFacts(late, {}, 'down')
    expect(planRound(down).waits.map(({ key }) => key)).toContain(`api@${TWO}`)
  })
})

describe('joining through the virtual IP', () => {
  const withVip = (input: PlannerInput): PlannerInput => ({
    ...input,
    spec: { ...spec, vip: { address: '10.0.0.50', by: 'keepalived' } },
  })

  it('new agents join through the virtual IP, but servers never do', () => {
    expect([ONE, TWO, FOUR].map((id) => joinUrl(withVip(bare), id))).toEqual([null, url(11), url(50)])
  })

  it('a joined agent keeps its join URL, unless that is a virtual IP removed from the spec', () => {
    const joined = withFacts(resolved, {
      [FOUR]: { config: { text: renderK3sConfig({ server: url(50) }), overridden: {} } },
    })
    expect([withVip(joined), joined, withVip(resolved)].map((input) => joinUrl(input, FOUR))).toEqual([
      url(50),
      url(11),
      url(11),
    ])
  })
})
