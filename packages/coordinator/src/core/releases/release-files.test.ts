import { expect, it } from 'vitest'
import { isOnCoordinatorNetwork, isRetained, upstreamFilesOf } from './release-files.ts'

const nic = (...cidrs: string[]) => ({
  addresses: cidrs.map((cidr) => ({ ip: cidr.split('/')[0], prefix: Number(cidr.split('/')[1]) })),
})
const coordinator = ['192.168.1.2', 'fe80::2', '10.8.0.1', '172.17.0.1']
const LAN = nic('192.168.1.11/24', '2001:db8::11/64')

it.each([
  { name: 'a neighbour', nics: [LAN], source: '192.168.1.11', isLocal: true },
  { name: 'a neighbour with a temporary IPv6 address', nics: [LAN], source: '2001:db8::abc', isLocal: true },
  { name: "the coordinator's own host", nics: [nic('192.168.1.2/24')], source: '127.0.0.1', isLocal: true },
  { name: 'a shop with the same subnet behind NAT', nics: [LAN], source: '203.0.113.9', isLocal: false },
  { name: 'such a shop through a load balancer', nics: [LAN], source: '192.168.1.5', isLocal: false },
  {
    name: 'a shop with Docker, through a local proxy',
    nics: [LAN, nic('172.17.0.1/16')],
    source: '::1',
    isLocal: false,
  },
  { name: 'a shop in a VPN', nics: [{ ...nic('10.8.0.7/24'), vpn: {} }], source: '10.8.0.7', isLocal: false },
  { name: 'a routed host', nics: [nic('10.1.0.7/24', 'fe80::7/64')], source: '10.1.0.7', isLocal: false },
])("$name is on the coordinator's network: $isLocal", ({ nics, source, isLocal }) => {
  expect(isOnCoordinatorNetwork(nics, { source, coordinator })).toBe(isLocal)
})

it("a plan's file is kept for a day", () => {
  const input = { inUse: new Set(), planned: { plan: 'fc-a', at: 0, files: [{ sha256: 'a' }] } }
  expect([86_399_000, 86_400_000].map((now) => isRetained('a', { ...input, now }))).toEqual([true, false])
})

it('only the origin release has files upstream', () => {
  const params = { version: 'v1', arch: 'arm64', sha256: 'a', images: [{ name: 'i.tar', sha256: 'b' }] }
  expect(upstreamFilesOf({ ...params, origin: 'release' }).map(({ name }) => name)).toEqual([
    'k3s-arm64',
    'i.tar',
  ])
  expect(upstreamFilesOf({ ...params, origin: 'cache' })).toEqual([])
})
