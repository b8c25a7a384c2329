import { DEFAULT_REPORTED_FACTS, type HostId } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { desiredFirewall } from '../../core/planner/firewall/ruleset.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { portsView } from './ports.ts'

const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const firewall = {
  admins: ['198.51.100.0/24'],
  expose: [{ ports: ['ingress' as const], to: 'anyone' as const }],
}

/** Builds the ports view for two hosts, of which only the first has its rules in force. */
const viewOf = (spec: ReturnType<typeof buildSpec>, from?: string) => {
  const { resolved } = buildPlannerInput({ hosts, spec }).input
  const state = emptyFleetState()
  for (const [index, id] of (Object.keys(resolved.roles) as HostId[]).entries()) {
    const rules = desiredFirewall({ spec, resolved }, id)?.rules ?? ''
    const active = index === 0 ? { rules, members: '' } : null
    const facts = { ...DEFAULT_REPORTED_FACTS, firewall: { ...DEFAULT_REPORTED_FACTS.firewall, active } }
    const host = { id, name: `node-${String(index)}`, facts: { value: { facts, cluster: null }, seenAt: 5 } }
    state.hosts.set(id, host as never)
  }
  const shown = portsView(
    state,
    { name: 'home', uid: 'home.1', revision: 1, generation: 1, createdAt: 0, spec, resolved },
    from,
  )
  const lines = shown.openings.map(
    ({ on, ports, proto, from: who, for: why, hosts: all, inForce }) =>
      `${on} ${ports.join(',')}/${proto} ${who}: ${why} (${String(inForce)}/${String(all)})`,
  )
  return { ...shown, lines }
}

describe('portsView', () => {
  it('portsView lists the open ports by role, with their purpose and how many hosts enforce them', () =>
    expect(viewOf(buildSpec({ firewall })).lines).toEqual([
      'all 22/tcp admins: SSH (1/2)',
      'servers 6443/tcp nodes: Kubernetes API (1/1)',
      'all 10250/tcp nodes: kubelet: logs, exec and metrics (1/2)',
      'all 8472/udp nodes: pod network (vxlan) (1/2)',
      'all 80,443/tcp anyone: firewall.expose in the spec: ingress (1/2)',
    ]))

  it('portsView lists only the ports open to the given source address', () => {
    const from = (address: string) => viewOf(buildSpec({ firewall }), address)
    expect(from('203.0.113.7')).toMatchObject({ asked: { is: ['anyone'] }, openings: [{ ports: [80, 443] }] })
    expect(from('198.51.100.7').lines).toHaveLength(2)
    expect(from('10.0.0.11').asked?.is).toEqual(['anyone', 'nodes', 'servers'])
    expect(from('10.0.0.12').lines).toHaveLength(4)
  })

  it('portsView lists the ports that nodes need when the spec has no firewall', () => {
    const { closed, lines } = viewOf(buildSpec({}))
    expect([closed, lines[0], lines.length]).toEqual([
      false,
      'servers 6443/tcp nodes: Kubernetes API (null/1)',
      3,
    ])
  })
})
