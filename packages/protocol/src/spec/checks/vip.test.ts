import { expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const read = (vip: string, more = '') =>
  parseSpec(`cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\nvip: ${vip}\n${more}`)
const faults = (vip: string, more?: string): readonly string[] =>
  read(vip, more).faults.map(({ line, path, reason }) => `${String(line)} ${path}: ${reason}`)

it.each(['10.0.0.50', '10.0.0.50/24', '" 10.0.0.50/32"'])('reads %s as the virtual IP', (address) => {
  expect(read(`{ address: ${address}, by: keepalived }`).spec?.vip).toEqual({
    address: '10.0.0.50',
    by: 'keepalived',
  })
})

it('a vip given as a bare address uses kube-vip, and no add-on may then be named kube-vip', () => {
  expect(read('10.0.0.50').spec?.vip).toEqual({ address: '10.0.0.50', by: 'kube-vip' })
  expect(faults('10.0.0.50', 'addons: [{ name: kube-vip, manifest: "kind: Pod" }]')).toContainEqual(
    expect.stringMatching(/^5 addons\.0\.name: is what vip installs/),
  )
})

it.each([
  ['{ address: k3s.example.org, by: keepalived }', '', /^4 vip\.address: must be an IPv4 address/],
  ['{ address: 127.0.0.1, by: keepalived }', '', /can't be reached from other machines/],
  ['{ address: 10.43.0.1, by: keepalived }', '', /lies in network\.services 10\.43\.0\.0\/16/],
  [
    '{ address: 10.1.0.1, by: keepalived }',
    'network: { node: 10.0.0.0/24 }',
    /lies outside of network\.node/,
  ],
  [
    '{ address: 10.0.0.50, by: keepalived }',
    'network: { pods: "fd42::/48", services: "fd43::/112" }',
    /doesn't work yet for a cluster with IPv6 addresses/,
  ],
  ['{ address: 10.0.0.50, by: vrrpd }', '', /^4 vip\.by: must be kube-vip or keepalived/],
])('rejects the virtual IP %s with a reason', (vip, more, reason) => {
  expect(faults(vip, more)).toEqual([expect.stringMatching(reason)])
})
