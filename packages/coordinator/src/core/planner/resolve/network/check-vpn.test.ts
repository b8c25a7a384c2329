import { type HostMeasurements, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { desiredFirewall } from '../../firewall/ruleset.ts'

type Vpn = NonNullable<HostMeasurements['vpns']>[number]
type Patch = NonNullable<Parameters<typeof buildSpec>[0]>

const firewall = { admins: ['203.0.113.0/24'] }
const resolveWithVpn = (vpn: Vpn, patch: Patch, ip = '192.0.2.11') => {
  const addresses = [
    { iface: 'eth0', ip, prefix: 24, dynamic: false },
    { iface: vpn.iface, ip: '100.100.0.1', prefix: 32, dynamic: false },
  ]
  const hosts = [buildHost({ name: 'one', measured: { addresses, vpns: [vpn] } })]
  return buildPlannerInput({
    hosts,
    spec: buildSpec({ servers: { names: ['one'] }, agents: undefined, ...patch }),
  })
}
const found = (...args: Parameters<typeof resolveWithVpn>): readonly string[] =>
  resolveWithVpn(...args)
    .findings.filter(({ said: message }) => message.code.includes('vpn'))
    .map(({ said: message }) => formatMessage(message))

it("opens the port of the nodes' VPN, and trusts node traffic only on the tunnel", () => {
  const args = [
    { iface: 'wg0', port: 51_000 },
    { network: { node: 'wg0' }, firewall },
  ] as const
  expect(desiredFirewall(resolveWithVpn(...args).input, hostIdOf('one'))?.ruleset).toMatchObject({
    guarded: ['eth0', 'wg0'],
    outside: ['eth0'],
    admit: expect.arrayContaining([{ from: 'anyone', proto: 'udp', ports: [51_000] }]) as unknown,
  })
  expect(found(...args)).toEqual([])
})

it.each<[Vpn, Patch, RegExp]>([
  [{ iface: 'wg0', port: 51_820 }, { network: {}, firewall }, /closes 51820\/udp/],
  [{ iface: 'tun0', port: null }, { network: { node: 'tun0' }, firewall }, /can't tell at which port/],
  [
    { iface: 'wg0', port: 51_820 },
    { network: { flannel: 'wireguard-native' } },
    /which the pod network .* needs/,
  ],
])('reports a firewall or pod network port conflict with the VPN %j', (vpn, patch, pattern) => {
  expect(found(vpn, patch)).toEqual([expect.stringMatching(pattern)])
})

it("rejects a node address in Tailscale's range on another interface", () => {
  const tailscale = { iface: 'tailscale0', port: 41_641 }
  expect(found(tailscale, { network: {} }, '100.70.0.5')).toEqual([
    expect.stringContaining('drops what comes from'),
  ])
  expect(found(tailscale, { network: { node: 'tailscale0' } }, '100.70.0.5')).toEqual([])
})
