import { type HostMeasurements, formatMessage } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { TEST_ARTIFACTS, buildClusterView } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { filteredInterfaces } from './resolve-firewall.ts'
import { resolveConfig, type ResolveResult } from '../resolve/resolve-config.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const DESK = hostIdOf('desk')
const address = (iface: string, ip: string): HostMeasurements['addresses'][number] => ({
  iface,
  ip,
  prefix: 24,
  dynamic: false,
})
const spec = buildSpec({ firewall: { admins: ['198.51.100.0/24'] } })
const two = { name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }

const resolveFor = (hosts: readonly TestHostSpec[], more: Partial<ResolveInput> = {}): ResolveResult =>
  resolveConfig({
    now: 0,
    spec,
    view: buildClusterView('home', hosts.map(buildHost)),
    requests: [],
    open: [],
    waiting: {},
    incarnation: 1,
    artifacts: TEST_ARTIFACTS,
    previous: null,
    ...more,
  })

describe('filtered interfaces', () => {
  const addresses = [
    address('eth1', '203.0.113.5'),
    address('eth0', '10.0.0.11'),
    address('cni0', '10.42.0.1'),
    address('lo', '127.0.0.1'),
    address('wg0', '10.9.0.1'),
    address('br0', '10.8.0.1'),
  ]

  it('filters external interfaces, but not those of pods and tunnels', () =>
    expect(filteredInterfaces({ addresses }, 'eth0')).toEqual(['br0', 'eth0', 'eth1']))

  it('always filters the node interface, whatever its name', () =>
    expect(filteredInterfaces({ addresses }, 'wg0')).toContain('wg0'))

  it('keeps filtering an interface that was filtered before', () => {
    const first = resolveFor([{ name: 'one', measured: { addresses } }, two])
    const gone = resolveFor([{ name: 'one', facts: {} }, two], { previous: first.resolved })
    expect(gone.resolved.firewall?.hosts[ONE]?.guarded).toEqual(['br0', 'eth0', 'eth1'])
    expect(gone.resolved.why.map(formatMessage)).toContain('the firewall on one guards br0, eth0, eth1')
  })
})

describe('the coordinator', () => {
  it('locates the coordinator on the host that has its address', () => {
    const { resolved: choice } = resolveFor([{ name: 'one' }, two], {
      coordinator: { addresses: ['10.0.0.12', '172.17.0.1'], port: 8443 },
    })
    expect([choice.firewall?.hosts[ONE]?.coordinator, choice.firewall?.hosts[TWO]?.coordinator]).toEqual([
      null,
      8443,
    ])
  })

  it("opens a standby's port on its host", () => {
    const standbys = [{ addresses: ['10.0.0.12'], port: 9443 }]
    const { resolved } = resolveFor([{ name: 'one' }, two], {
      coordinator: { addresses: [], port: 8443, standbys },
    })
    expect(resolved.firewall?.hosts[TWO]?.coordinator).toBe(9443)
  })

  it('the coordinator and non-member hosts probe the firewall if they are in an admin network', () => {
    const desk = { name: 'desk', ip: '198.51.100.7' }
    const far = { name: 'far', ip: '192.0.2.7' }
    const witnesses = (ip: string) =>
      resolveFor([{ name: 'one' }, two, desk, far], { coordinator: { addresses: [ip], port: 8443 } }).resolved
        .firewall?.witnesses
    expect([witnesses('198.51.100.9'), witnesses('192.0.2.1')]).toEqual([['coordinator', DESK], [DESK]])
  })
})

describe('the drover command as a prober', () => {
  const alone = (more: Partial<ResolveInput>, hosts: readonly TestHostSpec[] = [{ name: 'one' }]) =>
    resolveFor(hosts, more).resolved.firewall
  it("the CLI probes a single-host cluster's firewall when it runs in an admin network", () => {
    expect(alone({ operator: '198.51.100.7' })).toMatchObject({
      witnesses: ['operator'],
      operator: '198.51.100.7',
    })
  })

  it("the CLI doesn't probe if others can, or if it runs outside the admin networks or on the host", () => {
    const desk = { name: 'desk', ip: '198.51.100.8' }
    const spec = buildSpec({ firewall: { admins: ['10.0.0.0/24'] } })
    expect(alone({ operator: '198.51.100.7' }, [{ name: 'one' }, two])?.witnesses).toEqual([])
    expect(alone({ operator: '198.51.100.7' }, [{ name: 'one' }, desk])?.witnesses).toEqual([DESK])
    expect(alone({ operator: '203.0.113.7' })?.witnesses).toEqual([])
    expect(alone({ operator: '10.0.0.11', spec }, [{ name: 'one', ip: '10.0.0.11' }])?.witnesses).toEqual([])
  })
})

it('resolves no firewall when the spec has none', () =>
  expect(resolveFor([{ name: 'one' }, two], { spec: buildSpec() }).resolved).not.toHaveProperty('firewall'))
