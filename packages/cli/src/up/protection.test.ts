import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import type { SshHost } from './check-hosts.ts'
import { type HostNetwork, parseHostNetwork } from './host-network.ts'
import { leaseNote, missingNetworkProblems, parseNetworkOption } from './node-network.ts'
import { privateCandidates } from './private-network.ts'
import { expectProtection } from './protection.ts'
import type { NetworkedHost } from './protection-types.ts'
import { statedSettingsOf } from './stated-settings.ts'

const networkOf = (...facts: readonly string[]): HostNetwork =>
  parseHostNetwork(
    [...facts, 'end=yes'].map((fact) => `network ${fact}`).join('\n'),
    '192.0.2.7 50000 10.0.0.11 22\n',
  ) as HostNetwork
const hostWith = (addresses: readonly string[], ...facts: readonly string[]): NetworkedHost => [
  { label: addresses[0], facts: { addresses } } as SshHost,
  networkOf(...addresses.map((address) => `address=${address}`), ...facts),
]
const DEFAULTS = { firewall: true, wireguard: true }
const NO_SPEC = { approved: null, stated: null }
const expected = (hosts: readonly NetworkedHost[], nodeNetwork: string | null = null, options = DEFAULTS) =>
  expectProtection(hosts, { nodeNetwork, target: NO_SPEC }, options)

describe('the protection that drover up announces for a new cluster', () => {
  const vpses = [hostWith(['203.0.113.11/32']), hostWith(['203.0.113.12/32'])]

  it('is a firewall and WireGuard between public addresses, unless the user opts out', () => {
    expect(expected(vpses)).toMatchObject({ hasFirewall: true, wireguard: true })
    expect(expected(vpses, null, { firewall: false, wireguard: false })).toMatchObject({
      hasFirewall: false,
      wireguard: false,
    })
  })

  it('is only the firewall if the hosts share a private network', () =>
    expect(expected(vpses, '10.0.0.0/16')).toMatchObject({ hasFirewall: true, wireguard: false }))

  it.each([
    [['192.168.1.5/24', 'fd00::5/64'], [], false],
    [['192.168.1.5/24', '2001:db8::5/64'], [], true],
    [['192.168.1.5/24'], ['firewall=firewalld'], true],
  ])('of a host with %j and %j has a firewall: %s', (addresses, facts, hasFirewall) =>
    expect(expected([hostWith(addresses, ...facts)])).toMatchObject({ hasFirewall, wireguard: false }),
  )

  it.each([
    ['yes', true],
    ['no', false],
  ])('of a single public host with WireGuard "%s" uses it: %s', (answer, wireguard) =>
    expect(expected([hostWith(['203.0.113.11/24'], `wireguard=${answer}`)])).toMatchObject({ wireguard }),
  )

  it.each([
    [{}, { hasFirewall: true, wireguard: true }],
    [
      { firewall: false, network: { flannel: 'vxlan' } },
      { hasFirewall: false, wireguard: false },
    ],
  ])('with a spec file that has %j is %j', async (fields, protection) => {
    const stated = await statedSettingsOf(buildSpec({ network: {}, ...fields }), undefined)
    const target = { approved: null, stated }
    expect(expectProtection(vpses, { nodeNetwork: null, target }, DEFAULTS)).toMatchObject(protection)
  })
})

it("reads a host's SSH and VPN ports, and the other ports in use", () => {
  const listeners = [
    '1194/udp users:(("openvpn",pid=1,fd=3))',
    '2222/tcp users:(("sshd",pid=1,fd=3))',
    '111/tcp users:(("rpcbind",pid=1,fd=3))',
  ]
  expect(networkOf('wireguardPort=51900', ...listeners.map((one) => `listener=${one}`))).toMatchObject({
    sshPorts: [22, 2222],
    vpnPorts: [51_900, 1194],
    listeners: ['1194/udp'],
  })
})

it.each([
  [[['10.0.0.2/32'], ['10.0.0.3/32']], ['10.0.0.0/16'], ['10.0.0.0/16']],
  [[['10.0.0.2/32'], ['10.0.1.3/32']], ['10.0.0.0/8'], ['10.0.0.0/20']],
  [
    [
      ['10.19.0.5/16', '10.114.0.2/20'],
      ['10.19.0.6/16', '10.114.0.3/20'],
    ],
    [],
    ['10.114.0.0/20', '10.19.0.0/16'],
  ],
  [[['10.0.2.15/24'], ['10.0.2.15/24']], [], []],
  [[['10.0.0.2/24'], ['203.0.113.12/24']], [], []],
])('hosts with the addresses %j and the routes %j may share %j', (all, routes, cidrs) => {
  const hosts = all.map((addresses) => ({ addresses, routes }))
  expect(privateCandidates(hosts).map(({ cidr }) => cidr)).toEqual(cidrs)
})

it('a cluster whose next spec omits its firewall and WireGuard keeps both', async () => {
  const approved = buildSpec({
    firewall: { admins: ['0.0.0.0/0'] },
    options: { 'flannel-backend': 'wireguard-native' },
  })
  expect(await statedSettingsOf(buildSpec(), approved)).toMatchObject({
    hasFirewall: true,
    backend: 'wireguard-native',
  })
})

describe('the network between the nodes', () => {
  const leased = hostWith(
    ['192.168.1.5/24'],
    'interface=eth0 192.168.1.5/24 1',
    'interface=wg0 10.8.0.5/24 0',
  )
  const fixed = hostWith(['203.0.113.6/24'], 'interface=eth0 203.0.113.6/24 0')

  it('decides which servers are named for their DHCP lease', () => {
    expect(leaseNote([leased, fixed], null)).toMatch(/^192.168.1.5\/24 has its address from DHCP/)
    expect(['wg0', '10.8.0.0/24'].map((network) => leaseNote([leased], network))).toEqual([null, null])
  })

  it('must be on every host', () =>
    expect(missingNetworkProblems([leased, fixed], 'wg0').map(({ message }) => message)).toEqual([
      '203.0.113.6/24 has no IPv4 address on wg0; it has 203.0.113.6/24 on eth0',
    ]))

  it('gets WireGuard if it is chosen and public', () =>
    expect(expected([leased, fixed], 'eth0')).toMatchObject({ wireguard: true }))

  it('is an interface or an IPv4 network', () => {
    expect(['tailscale0', '10.8.0.5/24'].map(parseNetworkOption)).toEqual(['tailscale0', '10.8.0.0/24'])
    for (const text of ['', '10.8.0.5', '10.8.0.0/33', 'fd00::/64', 'eth0; reboot'])
      expect(() => parseNetworkOption(text)).toThrow('is neither an interface nor an IPv4 network')
  })
})
