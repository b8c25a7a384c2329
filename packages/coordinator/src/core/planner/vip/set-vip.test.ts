import {
  type HostFacts,
  type HostId,
  type PlannerInput,
  formatMessage,
  serializeVipConfig,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const [ONE, TWO, THREE, FOUR] = ['one', 'two', 'three', 'four'].map(hostIdOf) as [
  HostId,
  HostId,
  HostId,
  HostId,
]
const hosts = ['one', 'two', 'three'].map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at + 1)}` }))
const worker = buildHost({ name: 'four', ip: '10.0.0.14', labels: { role: 'worker' } })
const vip = { address: '10.0.0.50', by: 'keepalived' } as const
const servers = { names: ['one', 'two', 'three'] }

const inputOf = (patch: Parameters<typeof buildSpec>[0] = { vip }): PlannerInput =>
  convergedPlannerInput(
    buildPlannerInput({ hosts: [...hosts, worker], spec: buildSpec({ servers, ...patch }) }).input,
  )
const actions = (input: PlannerInput): readonly string[] =>
  planRound(input)
    .actions.filter(({ kind }) => kind === 'vip.set')
    .map(({ host, why }) => `${input.view.hosts[host]?.name ?? ''}: ${codeAndArgs(why)}`)
const vipOf = (input: PlannerInput, id: HostId, patch: Partial<HostFacts['vip']>): Partial<HostFacts> => ({
  vip: { text: null, holds: false, lacks: null, ...input.view.hosts[id]?.own.vip, ...patch },
})
const text = (self: string, peers: string[]) =>
  serializeVipConfig({ address: vip.address, iface: 'eth0', self, peers })

it('gives each server its keepalived peers, and agents nothing', () => {
  const input = inputOf()
  expect(actions(input)).toEqual([])
  const none = withFacts(
    input,
    Object.fromEntries([ONE, TWO, THREE].map((id) => [id, vipOf(input, id, { text: null })])),
  )
  expect(actions(none)).toEqual([
    'one: why.vip address=10.0.0.50 host=one',
    'two: why.vip address=10.0.0.50 host=two',
    'three: why.vip address=10.0.0.50 host=three',
  ])
  expect(planRound(none).actions[0]?.params).toEqual({
    cluster: 'home',
    vip: { address: '10.0.0.50', iface: 'eth0', self: '10.0.0.11', peers: ['10.0.0.12', '10.0.0.13'] },
  })
})

it("adds a new server to the existing servers' peers first, even if one is offline", () => {
  const input = inputOf()
  const grown = withFacts(input, {
    [ONE]: vipOf(input, ONE, { text: text('10.0.0.11', ['10.0.0.12']) }),
    [TWO]: vipOf(input, TWO, { text: text('10.0.0.12', ['10.0.0.11']) }),
    [THREE]: vipOf(input, THREE, { text: null }),
  })
  const changed = (host: string): string => `${host}: why.vip.peers address=10.0.0.50 host=${host}`
  expect(actions(grown)).toEqual([changed('one'), changed('two')])
  expect(actions(withHostsOffline(grown, TWO))).toEqual([changed('one')])
})

it('removes keepalived from all servers when the spec has no virtual IP', () => {
  const input = inputOf({})
  const kept = withFacts(input, { [TWO]: vipOf(input, TWO, { text: text('10.0.0.12', []) }) })
  expect(actions(kept)).toEqual(['two: why.vip.none host=two'])
})

it('starts new agents only once a server holds the virtual IP, without delaying existing agents', () => {
  const input = inputOf()
  const k3s = input.view.hosts[FOUR]?.own.k3s ?? null
  const free = (wasActive: boolean): PlannerInput =>
    withFacts(input, {
      [ONE]: vipOf(input, ONE, { holds: false }),
      [FOUR]: { k3s: k3s && { ...k3s, state: 'stopped', wasActive } },
    })
  const plan = (at: PlannerInput) => {
    const { actions: all, waits } = planRound(at)
    return [...all.map(({ kind }) => kind), ...waits.map(({ reason }) => formatMessage(reason))]
  }
  expect(plan(free(false))).toEqual(['no server has 10.0.0.50 yet, the address that kubeconfigs point to'])
  expect(plan(free(true))).toContain('k3s.start')
  expect(plan(withFacts(free(false), { [TWO]: vipOf(input, TWO, { holds: true }) }))).toContain('k3s.start')
})
