import { type ClusterSpecSchema, type PlannerInput, type Ruleset, rulesDigest } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import type * as z from 'zod'
import { rulesetAllows } from '@drover/protocol/firewall'
import { desiredFirewall } from './ruleset.ts'

type SpecPatch = Partial<z.input<typeof ClusterSpecSchema>>

const ADMIN = '198.51.100.7'
const STRANGER = '203.0.113.77'
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const firewall = {
  admins: ['198.51.100.0/24'],
  expose: [{ ports: [80, 443], to: 'anyone', on: 'agents' }],
} as const
const inputWith = (patch: SpecPatch = {}): PlannerInput =>
  buildPlannerInput({
    hosts,
    spec: buildSpec({
      firewall: {
        ...firewall,
        expose: firewall.expose.map((one) => ({ ...one, ports: [...one.ports] })),
        admins: [...firewall.admins],
      },
      ...patch,
    }),
  }).input
const rulesOf = (input: PlannerInput, name: string): Ruleset => {
  const desired = desiredFirewall(input, hostIdOf(name))
  if (desired === null) throw new Error('no rules')
  return desired.ruleset
}
const open = (ruleset: Ruleset, from: string, proto: 'tcp' | 'udp' = 'tcp'): readonly number[] =>
  [22, 80, 443, 2379, 5001, 6443, 8443, 8472, 10_250, 30_080, 51_820].filter((port) =>
    rulesetAllows(ruleset, { from, proto, port }),
  )

it('allows VRRP between servers when keepalived manages the virtual IP', () => {
  const input = inputWith({ vip: { address: '10.0.0.50', by: 'keepalived' } })
  expect(rulesOf(input, 'one').vrrp).toBe(true)
  expect([rulesOf(input, 'two').vrrp, rulesOf(inputWith(), 'one').vrrp]).toEqual([undefined, undefined])
})

describe('the firewall of two VPSes', () => {
  const input = inputWith()

  it('opens SSH to admins, and the API and kubelet to nodes, on the server', () => {
    const ruleset = rulesOf(input, 'one')
    expect([
      open(ruleset, ADMIN),
      open(ruleset, '10.0.0.12'),
      open(ruleset, '10.0.0.12', 'udp'),
      open(ruleset, STRANGER),
      open(ruleset, STRANGER, 'udp'),
    ]).toEqual([[22], [6443, 10_250], [8472], [], []])
  })

  it("an agent's firewall opens exposed HTTP ports to anyone, and other ports only to admins or nodes", () => {
    const ruleset = rulesOf(input, 'two')
    expect([
      open(ruleset, ADMIN),
      open(ruleset, '10.0.0.11'),
      open(ruleset, '10.0.0.11', 'udp'),
      open(ruleset, STRANGER),
      open(ruleset, STRANGER, 'udp'),
    ]).toEqual([[22, 80, 443], [80, 443, 10_250], [8472], [80, 443], []])
  })

  it('the desired firewall is deterministic, and lists the ports that must stay reachable', () => {
    const again = inputWith()
    expect(desiredFirewall(again, hostIdOf('one'))).toEqual(desiredFirewall(input, hostIdOf('one')))
    expect(desiredFirewall(input, hostIdOf('one'))).toBe(desiredFirewall(input, hostIdOf('one')))
    expect([
      desiredFirewall(input, hostIdOf('one'))?.keep,
      desiredFirewall(input, hostIdOf('two'))?.keep,
    ]).toEqual([
      [22, 6443, 10_250],
      [22, 10_250],
    ])
    expect(desiredFirewall(input, hostIdOf('one'))?.rules).toBe(rulesDigest(rulesOf(input, 'one')))
  })

  it('blocks pod and service addresses on the filtered interfaces', () =>
    expect(rulesOf(input, 'one')).toMatchObject({ guarded: ['eth0'], overlay: ['10.42.0.0/15'] }))

  it('desiredFirewall returns null when the spec has no firewall', () =>
    expect(desiredFirewall(buildPlannerInput({ hosts }).input, hostIdOf('one'))).toBeNull())
})

describe('additional open ports', () => {
  it('with the embedded registry, every node opens ports 5001 and 6443 to the other nodes', () => {
    expect(open(rulesOf(inputWith({ options: { 'embedded-registry': true } }), 'two'), '10.0.0.11')).toEqual([
      80, 443, 5001, 6443, 10_250,
    ])
  })

  it('opens the port of wireguard-native instead of that of vxlan', () => {
    expect(
      open(
        rulesOf(inputWith({ options: { 'flannel-backend': 'wireguard-native' } }), 'two'),
        '10.0.0.11',
        'udp',
      ),
    ).toEqual([51_820])
  })

  it('opens named ports with their own protocols', () => {
    const named = inputWith({
      firewall: { admins: ['198.51.100.0/24'], expose: [{ ports: ['ingress', 'telegraf'], to: 'anyone' }] },
    })
    const { admit } = rulesOf(named, 'two')
    expect(admit.filter(({ from }) => from === 'anyone')).toEqual([
      { from: 'anyone', proto: 'tcp', ports: [80, 443, 8125] },
      { from: 'anyone', proto: 'udp', ports: [8125] },
    ])
  })

  it('opens NodePorts to the configured source, including a custom range', () => {
    const to = (nodePorts: 'anyone' | 'nodes', options = {}) =>
      rulesOf(inputWith({ firewall: { admins: ['198.51.100.0/24'], nodePorts }, options }), 'two')
    expect([
      open(to('anyone'), STRANGER),
      open(to('anyone'), STRANGER, 'udp'),
      open(to('nodes'), STRANGER),
    ]).toEqual([[30_080], [30_080], []])
    expect(open(to('anyone', { 'service-node-port-range': '8100-8460' }), STRANGER)).toEqual([8443])
  })

  it("keeps the coordinator's port open to nodes and admins on the host that runs it", () => {
    const input = inputWith()
    const { firewall: resolved } = input.resolved
    const id = hostIdOf('one')
    if (resolved === undefined) throw new Error('not resolved')
    const ruleset = rulesOf(
      {
        ...input,
        resolved: {
          ...input.resolved,
          firewall: {
            ...resolved,
            hosts: { ...resolved.hosts, [id]: { guarded: ['eth0'], coordinator: 8443 } },
          },
        },
      },
      'one',
    )
    expect([open(ruleset, ADMIN), open(ruleset, '10.0.0.12'), open(ruleset, STRANGER)]).toEqual([
      [22, 8443],
      [6443, 8443, 10_250],
      [],
    ])
  })
})
