import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('networks', () => {
  const network = (text: string): string =>
    validSpecReplacing('network: { node: 10.0.0.0/24 }', `network: ${text}`)
  it.each([
    [
      'pods over services',
      '{ services: 10.42.128.0/20 }',
      '6:12 network.services: overlaps network.pods 10.42.0.0/16',
    ],
    ['pods over the nodes', '{ node: 10.42.3.0/24 }', '6:1 network.pods: overlaps network.node 10.42.3.0/24'],
    ['too small', '{ pods: 10.42.0.0/25 }', '6:12 network.pods: is too small: it must be /24 or larger'],
    [
      'services too small',
      '{ services: 10.43.0.0/30 }',
      '6:12 network.services: is too small: it must be /28 or larger',
    ],
    [
      'services too large',
      '{ services: 10.0.0.0/8 }',
      '6:12 network.services: is too large: it must be /12 or smaller',
    ],
    ['everything', '{ pods: 0.0.0.0/0 }', "6:12 network.pods: isn't a network that hosts can use"],
    ['loopback', '{ pods: 127.0.0.0/8 }', '6:12 network.pods: is loopback'],
    ['link-local', '{ node: 169.254.0.0/16 }', '6:12 network.node: is link-local'],
    ['multicast', '{ pods: 224.0.0.0/8 }', '6:12 network.pods: is multicast or reserved'],
    ['IPv6 multicast', '{ pods: "ff00::/16", services: "fd00::/112" }', '6:12 network.pods: is multicast'],
    [
      'an IPv4-mapped IPv6 network',
      '{ node: "::ffff:10.0.0.0/120" }',
      '6:12 network.node: is an IPv4-mapped IPv6 network',
    ],
    [
      'a prefix that is too long',
      '{ pods: 10.42.0.0/33 }',
      '6:12 network.pods: must be a CIDR such as 10.42.0.0/16, or two such as [10.42.0.0/16, fd00:42::/56]',
    ],
    [
      'neither CIDR nor interface',
      '{ node: 10.0.0.0/33 }',
      '6:12 network.node: must be a CIDR such as 10.0.0.0/24 or the name of an interface',
    ],
    [
      'IPv6 nodes with IPv4 pods',
      '{ node: "fd00::/64" }',
      '6:12 network.node: is IPv6, but network.pods is IPv4; for nodes of IPv6 set network.pods to fd42::/48 and network.services to fd43::/112',
    ],
  ])('rejects an invalid network: %s', (_what, text, fault) =>
    expect(specErrorsOf(network(text))).toContain(fault),
  )

  it('accepts an IPv6 cluster', () => {
    expect(
      specErrorsOf(
        network('{ node: "fd01::/64", pods: "fd02::/48", services: "fd03::/112" }').replace(
          '10.0.0.11',
          'fd01::11',
        ),
      ),
    ).toEqual([])
  })

  it.each([
    ['10.44.0.10', ['8:12 options.cluster-dns: must be an address within network.services 10.43.0.0/16']],
    ['dns', ['8:12 options.cluster-dns: must be an address: type cluster-dns: [10.43.0.10]']],
    ['10.43.0.10', []],
    ['[10.43.0.10, 10.43.0.11]', []],
    [
      '[10.43.0.10, 10.44.0.10]',
      ['8:12 options.cluster-dns: must be an address within network.services 10.43.0.0/16'],
    ],
  ])('checks that cluster-dns %s is inside the service CIDR', (dns, faults) => {
    expect(specErrorsOf(validSpecReplacing('disable: [traefik]', `cluster-dns: ${dns}`))).toEqual(faults)
  })
})
