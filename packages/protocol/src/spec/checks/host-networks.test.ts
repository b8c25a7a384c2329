import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const specWith = (lines: string): string => validSpecReplacing('network: { node: 10.0.0.0/24 }', lines)

describe('addresses of both IP families, and of single hosts', () => {
  it('stores lists as k3s writes them', () => {
    const { spec } = parseSpec(
      specWith(`network:
  pods: [10.42.0.0/16, "fd42::/56"]
  services: 10.43.0.0/16, fd43::/112
nodes: { one: { address: [10.0.0.11/32, "fd0a::11"], nodeName: one.example.org } }`),
    )
    expect(spec?.network).toEqual({ pods: '10.42.0.0/16,fd42::/56', services: '10.43.0.0/16,fd43::/112' })
    expect(spec?.nodes).toEqual({ one: { address: '10.0.0.11,fd0a::11', nodeName: 'one.example.org' } })
  })

  it("accepts IPv6 Services further up inside the pods' range", () => {
    const ranges = 'pods: "10.42.0.0/16,2001:cafe:42:0::/56", services: "10.43.0.0/16,2001:cafe:42:1::/112"'
    expect(specErrorsOf(specWith(`network: { ${ranges} }`))).toEqual([])
  })

  it.each([
    [
      'network: { pods: "10.42.0.0/16,fd42::/56" }',
      'network.services: needs the IP families of network.pods, in the same order: set it to [10.43.0.0/16, fd43::/112]',
    ],
    [
      'network: { pods: "fd42::/56,10.42.0.0/16", services: "10.43.0.0/16,fd44::/112" }',
      'set it to [fd44::/112, 10.43.0.0/16]',
    ],
    ['network: { pods: "10.42.0.0/16,10.44.0.0/16" }', 'network.pods: has two ranges of one IP family'],
    [
      'network: { pods: "10.42.0.0/16,fd42::/56", services: "10.43.0.0/16,fd43::/64" }',
      'is too large: it must be /108',
    ],
    [
      'network: { pods: "10.42.0.0/16,fd42::/56", services: "10.43.0.0/16,fd42::/112" }',
      'overlaps network.pods fd42::/56',
    ],
    ['network: { joinUrl: "lb.example.org" }', 'must be a URL such as https://lb.example.org:6443'],
    ['nodes: { one: { address: "10.0.0.11,10.0.0.12" } }', 'has two addresses of one IP family'],
    ['nodes: { one: { address: "fd0a::11" } }', 'is IPv6, but network.pods is IPv4'],
    ['nodes: { one: { address: 10.42.0.11 } }', 'lies in network.pods'],
    ['nodes: { one: { address: eth0 } }', 'must be an address such as 10.0.0.11'],
    ['nodes: { one: { nodeName: One.example.org } }', 'must be a lower-case DNS name'],
  ])('rejects %s', (lines, reason) => {
    expect(specErrorsOf(specWith(lines))).toEqual([expect.stringContaining(reason)])
  })
})
