import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const faults = (firewall: string, more = ''): readonly string[] =>
  parseSpec(
    `cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\nfirewall: ${firewall}\n${more}`,
  ).faults.map(
    ({ line, path, reason, nearest }) =>
      `${String(line)} ${path}: ${reason}${nearest === null ? '' : ` (${nearest}?)`}`,
  )

describe('a firewall in the spec', () => {
  it('fills in the firewall defaults', () => {
    const { spec } = parseSpec(
      'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\nfirewall: { admins: [198.51.100.0/24, "2001:db8::/48"] }\n',
    )
    expect(spec?.firewall).toEqual({
      admins: ['198.51.100.0/24', '2001:db8::/48'],
      ssh: [22],
      expose: [],
      nodePorts: 'none',
      window: 180,
    })
  })

  it.each([
    ['{ admins: [] }', /^4 firewall\.admins: must be a list of networks/],
    [
      '{ admins: [198.51.100.7/24] }',
      /^4 firewall\.admins\.0: could be one address or its network: type 198\.51\.100\.7\/32 or 198\.51\.100\.0\/24/,
    ],
    ['{ admins: [198.51.100.0/24, 198.51.100.0/24] }', /^4 firewall\.admins\.1: is listed twice/],
    ['{ admins: [10.42.0.0/24] }', /^4 firewall\.admins\.0: overlaps network\.pods 10\.42\.0\.0\/16/],
    ['{ admins: [198.51.100.0/24], exposed: [] }', /^4 firewall\.exposed: is unknown here \(expose\?\)$/],
    ['{ admins: [198.51.100.0/24], expose: [{ ports: [80], to: all }] }', /^4 firewall\.expose\.0\.to: /],
    [
      '{ admins: [198.51.100.0/24], expose: [{ port: 80, to: anyone }] }',
      /firewall\.expose\.0\.port: is unknown here \(ports\?\)$/m,
    ],
    [
      '{ admins: [198.51.100.0/24], expose: [{ ports: [90-80], to: anyone }] }',
      /^4 firewall\.expose\.0\.ports\.0: must be a port/,
    ],
    [
      '{ admins: [198.51.100.0/24], expose: [{ ports: [80, 10000-11000], to: anyone }] }',
      /^4 firewall\.expose\.0\.ports\.1: would open 10250\/tcp to anyone/,
    ],
    [
      '{ admins: [198.51.100.0/24], expose: [{ ports: [8472], proto: udp, to: anyone }] }',
      /^4 firewall\.expose\.0\.ports\.0: would open 8472\/udp to anyone/,
    ],
    [
      '{ admins: [198.51.100.0/24], expose: [{ ports: [longhorn], to: anyone }] }',
      /^4 firewall\.expose\.0\.ports\.0: would open 10250\/tcp to anyone/,
    ],
    [
      '{ admins: [198.51.100.0/24], expose: [{ ports: [http], to: anyone }] }',
      /^4 firewall\.expose\.0\.ports\.0: must be a port from 1 to 65535, a range such as 8000-8100, or one of the names ingress, /,
    ],
    ['{ admins: [198.51.100.0/24], window: 5 }', /^4 firewall\.window: /],
  ])('spec validation rejects the firewall section %s', (text, expected) =>
    expect(faults(text).join('\n')).toMatch(expected),
  )

  it.each(['host-gw', 'none'])('accepts a firewall with the flannel backend %s', (backend) =>
    expect(faults('{ admins: [198.51.100.0/24] }', `options: { flannel-backend: ${backend} }\n`)).toEqual([]),
  )

  it("rejects opening the tunnel of the cluster's own CNI to anyone", () => {
    const firewall = '{ admins: [198.51.100.0/24], expose: [{ ports: [4789], proto: udp, to: anyone }] }'
    expect(faults(firewall)).toEqual([])
    expect(faults(firewall, 'network: { flannel: none, cni: calico }\n')).toEqual([
      expect.stringContaining('would open 4789/udp to anyone'),
    ])
  })

  it('rejects an admin network within the second pod range', () =>
    expect(
      faults(
        '{ admins: ["fd00:42::/64"] }',
        'network: { pods: "10.42.0.0/16,fd00:42::/56", services: "10.43.0.0/16,fd00:43::/112" }\n',
      ),
    ).toEqual([expect.stringContaining('overlaps network.pods')]))

  it("rejects opening NodePorts to anyone when the range includes the pod network's port", () => {
    expect(
      faults(
        '{ admins: [198.51.100.0/24], nodePorts: anyone }',
        'options: { service-node-port-range: 8000-8999 }\n',
      ),
    ).toEqual([expect.stringMatching(/^4 firewall\.nodePorts: would open 8472\/udp to anyone/)])
    expect(
      faults(
        '{ admins: [198.51.100.0/24], nodePorts: nodes }',
        'options: { service-node-port-range: 8000-8999 }\n',
      ),
    ).toEqual([])
  })

  it('allows opening 6443 to anyone, and internal ports to admins', () => {
    expect(
      faults(
        '{ admins: [0.0.0.0/0], expose: [{ ports: [6443], to: anyone }, { ports: [10250], to: admins }] }',
      ),
    ).toEqual([])
  })
})
