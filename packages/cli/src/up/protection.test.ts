import { describe, expect, it } from 'vitest'
import type { SshHost } from './check-hosts.ts'
import { type HostNetwork, parseHostNetwork } from './host-network.ts'
import { leaseNote, missingNetworkProblems, parseNetworkOption } from './node-network.ts'
import { privateCandidates } from './private-network.ts'
import { ANYWHERE, chooseProtection } from './protection.ts'
import type { NetworkedHost } from './protection-types.ts'
import { protectionIn } from './written-protection.ts'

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
const OPEN_SSH = { admins: ANYWHERE, ssh: [22] }

describe('the protection of a new cluster', () => {
  const vpses = [hostWith(['203.0.113.11/32']), hostWith(['203.0.113.12/32'])]

  it('is a firewall and WireGuard between public addresses, unless the user opts out', () => {
    expect(chooseProtection(vpses, null, DEFAULTS)).toMatchObject({ firewall: OPEN_SSH, wireguard: true })
    expect(chooseProtection(vpses, null, { firewall: false, wireguard: false })).toMatchObject({
      firewall: null,
      wireguard: false,
    })
  })

  it('is only the firewall if the hosts share a private network', () =>
    expect(chooseProtection(vpses, '10.0.0.0/16', DEFAULTS)).toMatchObject({
      firewall: OPEN_SSH,
      wireguard: false,
    }))

  it.each([
    [['192.168.1.5/24', 'fd00::5/64'], [], null],
    [['192.168.1.5/24', '2001:db8::5/64'], [], OPEN_SSH],
    [['192.168.1.5/24'], ['firewall=firewalld', 'firewalld=  services: ssh'], OPEN_SSH],
  ])('of a host with %j and %j is the firewall %j', (addresses, facts, firewall) =>
    expect(chooseProtection([hostWith(addresses, ...facts)], null, DEFAULTS)).toMatchObject({
      firewall,
      wireguard: false,
    }),
  )

  it.each([
    ['yes', true],
    ['no', false],
  ])('of a single public host with WireGuard "%s" uses it: %s', (answer, wireguard) =>
    expect(
      chooseProtection([hostWith(['203.0.113.11/24'], `wireguard=${answer}`)], null, DEFAULTS),
    ).toMatchObject({ wireguard }),
  )

  it('keeps the VPNs open through which an admin may come', () => {
    const host = hostWith(
      ['203.0.113.13/24'],
      'wireguardPort=51900',
      'listener=1194/udp users:(("openvpn",pid=1,fd=3))',
    )
    expect(chooseProtection([host], null, DEFAULTS).firewall?.vpnPorts).toEqual([51_900, 1194])
  })

  it("keeps all of sshd's ports open, and doesn't widen a host's own limit on SSH", () => {
    const limited = hostWith(
      ['203.0.113.13/24'],
      'listener=2222/tcp users:(("sshd",pid=1,fd=3))',
      'firewall=ufw',
      'ufw=### tuple ### allow tcp 22 0.0.0.0/0 any 198.51.100.0/24 in',
    )
    expect(chooseProtection([...vpses, limited], null, DEFAULTS).firewall).toEqual({
      admins: ['192.0.2.7/32', '198.51.100.0/24'],
      ssh: [22, 2222],
    })
  })
})

it.each([
  ['ufw', ['### tuple ### limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in'], null],
  ['ufw', ['### tuple ### allow any any 0.0.0.0/0 any 0.0.0.0/0 in_tailscale0'], []],
  ['ufw', ['DEFAULT_INPUT_POLICY="ACCEPT"'], null],
  ['firewalld', ['ports: 20-30/tcp'], null],
  [
    'firewalld',
    ['rule family="ipv4" source address="192.0.2.0/24" service name="ssh" accept'],
    ['192.0.2.0/24'],
  ],
  ['iptables', [':INPUT DROP [0:0]', '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT'], null],
  [
    'iptables',
    ['-A INPUT -s 192.0.2.1/32 -p tcp --dport 22 -j ACCEPT', '-A INPUT -j DROP'],
    ['192.0.2.1/32'],
  ],
])('%s with %j limits SSH to %j', (name, rules, sources) =>
  expect(networkOf(`firewall=${name}`, ...rules.map((rule) => `${name}=${rule}`)).sshSources).toEqual(
    sources,
  ),
)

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

it('reads what an existing spec asks of its hosts', () => {
  expect(protectionIn('cluster: a\nnetwork:\n')).toEqual({ firewall: false, wireguard: false })
  expect(protectionIn('firewall: {admins: []}\noptions: {flannel-backend: wireguard-native}')).toEqual({
    firewall: true,
    wireguard: true,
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
    expect(chooseProtection([leased, fixed], 'eth0', DEFAULTS)).toMatchObject({ wireguard: true }))

  it('is an interface or an IPv4 network', () => {
    expect(['tailscale0', '10.8.0.5/24'].map(parseNetworkOption)).toEqual(['tailscale0', '10.8.0.0/24'])
    for (const text of ['', '10.8.0.5', '10.8.0.0/33', 'fd00::/64', 'eth0; reboot'])
      expect(() => parseNetworkOption(text)).toThrow('is neither an interface nor an IPv4 network')
  })
})
