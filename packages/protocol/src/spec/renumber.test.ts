import { expect, it } from 'vitest'
import { findAddressEdits, withAddressEdits } from './renumber.ts'

const SPEC = {
  network: { node: '10.0.0.0/24', pods: '10.42.0.0/16', joinUrl: 'https://10.0.0.50:6443' },
  vip: { address: '10.0.0.50' },
  tlsSans: ['10.0.0.11', 'api.example.org', '203.0.113.7'],
  firewall: { admins: ['10.0.0.0/24', '10.0.0.12/32', '10.0.0.2/32', '0.0.0.0/0'] },
  addons: [{ name: 'metallb', pool: ['10.0.0.200-10.0.0.210', '10.0.0.224/28'], values: 'nfs: 10.0.0.9' }],
  nodes: { one: { address: '10.0.0.11' } },
}
const movesTo = (one: string, two: string) => [
  { from: '10.0.0.11', to: `${one}/24` },
  { from: '10.0.0.12', to: `${two}/24` },
]

it('in a new subnet, hosts get their new addresses, and announced ones keep their place', () => {
  expect(withAddressEdits(SPEC, findAddressEdits(SPEC, movesTo('192.168.7.101', '192.168.7.102')))).toEqual({
    network: { node: '192.168.7.0/24', pods: '10.42.0.0/16', joinUrl: 'https://192.168.7.50:6443' },
    vip: { address: '192.168.7.50' },
    tlsSans: ['192.168.7.101', 'api.example.org', '203.0.113.7'],
    firewall: { admins: ['192.168.7.0/24', '192.168.7.102/32', '10.0.0.2/32', '0.0.0.0/0'] },
    addons: [
      { name: 'metallb', pool: ['192.168.7.200-192.168.7.210', '192.168.7.224/28'], values: 'nfs: 10.0.0.9' },
    ],
    nodes: { one: { address: '192.168.7.101' } },
  })
})

it("within a subnet, only the hosts' own addresses change, also if they are swapped", () => {
  expect(
    findAddressEdits(SPEC, movesTo('10.0.0.12', '10.0.0.11')).map(({ from, to }) => `${from} ${String(to)}`),
  ).toEqual(['10.0.0.11 10.0.0.12', '10.0.0.12/32 10.0.0.11/32', '10.0.0.11 10.0.0.12'])
})

it("a virtual IP whose place a host has taken can't be derived", () => {
  expect(findAddressEdits({ vip: SPEC.vip }, movesTo('192.168.7.50', '192.168.7.51'))).toEqual([
    { path: ['vip', 'address'], from: '10.0.0.50', to: null },
  ])
})
