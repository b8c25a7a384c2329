import {
  DEFAULT_OWN_FACTS,
  type HostFacts,
  type HostId,
  type PlannerInput,
  type ResolvedConfig,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { TEST_ARTIFACTS, buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { formatMessage } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { decideRound } from '../../reconciler/decide-round.ts'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { resolveConfig } from '../resolve/resolve-config.ts'

const SERVERS = ['one', 'two', 'three']
const [ONE, TWO, THREE, SPARE, WORKER] = [...SERVERS, 'spare', 'worker'].map(hostIdOf) as [
  HostId,
  HostId,
  HostId,
  HostId,
  HostId,
]
const AT = Date.parse('2026-12-20T03:00:00Z')
const host = (name: string, index: number) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })
const hosts = [...SERVERS, 'worker'].map(host)
const spec = buildSpec({ servers: { count: 3, select: {} }, agents: { names: ['worker'] } })
const converged = convergedPlannerInput(
  buildPlannerInput({
    hosts,
    spec: buildSpec({ servers: { names: SERVERS }, agents: { names: ['worker'] } }),
  }).input,
)

/**
 * Resolves the config after the given hosts are declared permanently lost, and returns it with the planner
 * input.
 */
const resolveWithLost = (
  lost: readonly HostId[],
  change: { readonly spec?: typeof spec; readonly spare?: boolean } = {},
) => {
  const away = withHostsOffline(converged, ...lost)
  const { spare = true, spec: wanted = spec } = change
  const view = spare ? { ...away.view, hosts: { ...away.view.hosts, [SPARE]: host('spare', 9) } } : away.view
  const gone = Object.fromEntries(
    lost.map((id) => [id, { role: converged.resolved.roles[id] ?? 'agent', at: AT }]),
  )
  const input = { ...away, view, spec: wanted }
  const previous: ResolvedConfig = { ...converged.resolved, lost: gone }
  const result = resolveConfig({
    ...input,
    incarnation: 1,
    artifacts: TEST_ARTIFACTS,
    previous,
    approved: converged.spec,
  })
  return { ...result, input: { ...input, resolved: result.resolved } as PlannerInput }
}

const linesOf = (input: PlannerInput, outcome?: Parameters<typeof buildPlan>[1]): readonly string[] =>
  buildPlan(input, outcome).phases.flatMap(({ lines }) =>
    lines.map(({ action: { kind, host: id, change } }) =>
      change === null || change === id
        ? `${kind} ${hostNameOf(input, id)}`
        : `${kind} ${hostNameOf(input, id)} for ${hostNameOf(input, change)}`,
    ),
  )
const fatalIn = (
  findings: readonly { level: string; said: Parameters<typeof formatMessage>[0] }[],
): readonly string[] =>
  findings.filter(({ level }) => level === 'fatal').map(({ said: message }) => formatMessage(message))

describe('a permanently lost server', () => {
  it('takes a snapshot, removes the lost server, and only then joins a spare host', () => {
    const { input, findings, runnersUp } = resolveWithLost([THREE])
    expect(fatalIn([...findings, ...buildPlan(input).findings])).toEqual([])
    expect(input.resolved.roles[SPARE]).toBe('server')
    const lines = linesOf(input, { findings, runnersUp }).filter((line) => !line.startsWith('schedule.set'))
    const [snapshot, removal, start] = ['snapshot.take', 'node.delete', 'k3s.start'].map((kind) =>
      lines.findIndex((line) => line.startsWith(kind)),
    ) as [number, number, number]
    expect(lines[removal]).toBe('node.delete one for three')
    expect([snapshot, removal, start]).toEqual([snapshot, removal, start].toSorted((a, b) => a - b))
    expect(lines).toContain('etcd.promote one for spare')
    expect(lines.some((line) => line.includes('uninstall'))).toBe(false)
  })

  it('makes another voter the first server when the first server is lost', () => {
    const { input, findings } = resolveWithLost([ONE])
    expect(fatalIn([...findings, ...buildPlan(input).findings])).toEqual([])
    expect(hostNameOf(input, input.resolved.seed)).toBe('three')
    expect(linesOf(input)).toContain('node.delete three for one')
  })

  it('reports a fatal finding when the spec still names the lost server', () => {
    const { findings } = resolveWithLost([THREE], { spec: converged.spec })
    expect(fatalIn(findings)).toEqual(['the spec still names three, which is permanently lost'])
  })

  it('promotes an agent if there is no spare host, after the lost server is removed', () => {
    const { input, findings } = resolveWithLost([THREE], { spare: false })
    expect(fatalIn(findings)).toEqual([])
    expect(linesOf(input).filter((line) => /^(?:node|etcd)\./.test(line))).toEqual([
      'node.delete one for three',
      'etcd.remove one for three',
      'node.drain one for worker',
      'node.delete one for worker',
      'etcd.promote one for worker',
    ])
  })

  it('refuses the replacement without a suitable host or without quorum', () => {
    expect(fatalIn(resolveWithLost([THREE, WORKER], { spare: false }).findings)).toContainEqual(
      expect.stringMatching(/^not enough hosts can become servers/),
    )
    expect(fatalIn(resolveWithLost([TWO, THREE]).findings)).toContain(
      'only 1 of the 3 servers of home can vote, and it takes 2 to remove one',
    )
  })
})

describe('a permanently lost agent', () => {
  it("deletes the lost agent's Node and does nothing else", () => {
    const { input, findings } = resolveWithLost([WORKER], { spec: { ...converged.spec, agents: {} } })
    expect(fatalIn(findings)).toEqual([])
    expect(linesOf(input)).toEqual(['node.delete one for worker'])
  })
})

describe('a lost host that comes back after it was removed', () => {
  const { input } = resolveWithLost([WORKER], { spec: { ...converged.spec, agents: {} } })
  const { [WORKER]: _role, ...roles } = input.resolved.roles
  const { leaving: _leaving, ...rest } = input.resolved
  const out: PlannerInput = withFacts(
    { ...input, resolved: { ...rest, roles } },
    { [WORKER]: { node: 'absent' } },
  )
  const isOnline = (value: boolean): PlannerInput => {
    const worker = out.view.hosts[WORKER]
    if (worker === undefined) throw new Error('no worker')
    const online = { value, seenAt: out.now }
    return { ...out, view: { ...out.view, hosts: { ...out.view.hosts, [WORKER]: { ...worker, online } } } }
  }
  const sent = (at: PlannerInput): readonly string[] =>
    decideRound(at, null, null).send.map(({ kind, host: id }) => `${kind} ${hostNameOf(at, id)}`)

  it('no step is sent for a removed lost host while it stays offline', () =>
    expect(sent(isOnline(false))).toEqual([]))

  it('a lost host that comes back is left untouched if it now belongs to another cluster', () => {
    const back = isOnline(true)
    const worker = back.view.hosts[WORKER]
    if (worker === undefined) throw new Error('no worker')
    const firewall = { ...worker.own.firewall, active: { rules: 'a'.repeat(64), members: null } }
    const given = {
      ...worker,
      cluster: 'shop',
      own: { ...DEFAULT_OWN_FACTS, firewall },
    } as unknown as typeof worker
    expect(sent({ ...back, view: { ...back.view, hosts: { ...back.view.hosts, [WORKER]: given } } })).toEqual(
      [],
    )
  })

  it("an auto-replaced host that may have local volumes isn't wiped until the cluster is deleted", () => {
    const back = isOnline(true)
    const lost = { [WORKER]: { role: 'agent', at: AT, unasked: true } } as const
    const spared: PlannerInput = { ...back, resolved: { ...back.resolved, lost } }
    expect(sent(spared)).toEqual([])
    expect(linesOf(spared)).toEqual([])
    const request = buildRequest('delete-cluster')
    expect(linesOf({ ...spared, requests: [request] })).toContain('k3s.uninstall worker')
  })

  it('a lost host that comes back is uninstalled without a new approval, then forgotten', () => {
    const back = isOnline(true)
    expect(sent(back)).toEqual(['k3s.uninstall worker'])
    const bare = withFacts(back, { [WORKER]: { ...DEFAULT_OWN_FACTS, node: 'absent' } as Partial<HostFacts> })
    expect(sent(bare)).toEqual([])
    expect(decideRound(bare, null, null).end?.resolved).toEqual({ ...rest, roles, lost: undefined })
  })
})
