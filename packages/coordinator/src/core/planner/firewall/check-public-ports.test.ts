import { formatMessage, NO_FIREWALL, SAVED_IPTABLES } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildClusterView, TEST_ARTIFACTS } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { resolveConfig } from '../resolve/resolve-config.ts'
import { membersOf } from '../cluster-state/members.ts'
import { probersFor } from './trial.ts'

const EVERYONE = ['0.0.0.0/0', '::/0']

const plan = (hosts: readonly TestHostSpec[], spec: Parameters<typeof buildSpec>[0] = {}) => {
  const view = buildClusterView('home', hosts.map(buildHost))
  const base = { now: 0, view, requests: [], open: [], waiting: {}, spec: buildSpec(spec) }
  const { resolved, findings } = resolveConfig({
    ...base,
    incarnation: 1,
    artifacts: TEST_ARTIFACTS,
    previous: null,
    coordinator: { addresses: ['192.0.2.50'], port: 8443 },
  })
  const input = { ...base, resolved }
  const all = [...findings, ...planRound(input).findings]
  return { input, findings: all.map(({ level, said }) => `${level} ${formatMessage(said)}`).join('\n') }
}

const withSecondAddress = (iface: string, ip: string): TestHostSpec => ({
  name: 'one',
  measured: {
    addresses: [
      { iface: 'eth0', ip: '10.0.0.11', prefix: 24, dynamic: false },
      { iface, ip, prefix: 24, dynamic: false },
    ],
  },
})

describe('cluster ports on public addresses', () => {
  const vps = withSecondAddress('eth1', '203.0.113.11')

  it.each([vps, withSecondAddress('eth0', '2001:db8::11')])('are a warning without a firewall', (host) =>
    expect(plan([host]).findings).toMatch(
      /^asks anyone can reach VXLAN \(8472\/udp\), the kubelet .* of one,/m,
    ),
  )

  it.each([withSecondAddress('eth0', 'fe80::1'), withSecondAddress('drover0', '203.0.113.254')])(
    "don't include link-local addresses and Drover's own default route",
    (host) => expect(plan([host]).findings).not.toContain('anyone can reach'),
  )

  it('are a warning with a firewall only if it opens them to every address', () => {
    const expose = [{ ports: [10_250], to: 'admins' as const }]
    const findingsWith = (firewall: { admins: string[]; expose?: typeof expose }) =>
      plan([vps], { firewall }).findings
    expect(findingsWith({ admins: EVERYONE })).not.toContain('anyone can reach')
    expect(findingsWith({ admins: ['192.0.2.0/24'], expose })).not.toContain('anyone can reach')
    expect(findingsWith({ admins: EVERYONE, expose })).toContain(
      'anyone can reach the kubelet (10250/tcp) on',
    )
  })
})

it('rules that leave SSH open to all are probed by members, or by a single host itself', () => {
  const probersOf = (hosts: readonly TestHostSpec[]) => {
    const { input, findings } = plan(hosts, { firewall: { admins: EVERYONE } })
    expect(findings).not.toMatch(/fatal|test SSH/)
    return membersOf(input).map((member) => probersFor(input, member))
  }
  const two = { name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }
  expect(probersOf([{ name: 'one' }])).toEqual([[hostIdOf('one')]])
  expect(probersOf([{ name: 'one' }, two])).toEqual([[hostIdOf('two')], [hostIdOf('one')]])
})

it('saved iptables rules are merged with a firewall in the spec, and never to be flushed without one', () => {
  const host = { name: 'one', facts: { firewall: { ...NO_FIREWALL, inCharge: SAVED_IPTABLES } } }
  const { findings } = plan([host], { firewall: { admins: EVERYONE, existing: 'replace' } })
  expect(findings).toContain('asks the iptables rules of one stay')
  expect(findings).not.toContain('fatal')
  expect(plan([host]).findings).toContain('asks another firewall is in charge on one: iptables')
})
