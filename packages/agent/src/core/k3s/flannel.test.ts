import { describe, expect, it } from 'vitest'
import { parseFlannelBackend, isStrictSubnetOf, staleFlannelLinks, parseFlannelPodCidrs } from './flannel.ts'

describe('flannel', () => {
  it.each([
    ['{"Network":"10.42.0.0/16","Backend":{"Type":"vxlan"}}', 'vxlan'],
    ['{"Backend":{"Type":"host-gw"}}', 'host-gw'],
    ['{"Backend":{"Type":"extension"}}', null],
    ['{"Backend":{"Type":"toString"}}', null],
    ['{"Backend":', null],
    ['', null],
  ])('parseFlannelBackend reads the net-conf.json %s as the backend %s', (text, backend) =>
    expect(parseFlannelBackend(text)).toBe(backend),
  )

  it('selects only the interfaces of other flannel backends as stale', () => {
    const links = ['eth0', 'cni0', 'flannel.1', 'flannel-wg']
    expect(staleFlannelLinks('vxlan', links)).toEqual(['flannel-wg'])
    expect(staleFlannelLinks('host-gw', links)).toEqual(['flannel.1', 'flannel-wg'])
  })

  const both = 'FLANNEL_NETWORK=10.42.0.0/16\nFLANNEL_SUBNET=10.42.1.1/24\nFLANNEL_IPV6_NETWORK=fd42::/48\n'
  it.each([
    [both, '10.42.2.0/24', true],
    [both, 'fd42:0:0:2::/64', true],
    [both, '10.42.0.0/16', false],
    [both, '10.43.2.0/24', false],
    [both, 'fd43::/64', false],
    [both, 'nothing', false],
    ['FLANNEL_SUBNET=10.42.1.1/24\n', '10.42.2.0/24', false],
    ['FLANNEL_NETWORK=10.42.0.0/0\n', '10.42.2.0/24', false],
  ])('with flannel\'s subnet.env %j, "%s is a node\'s pod subnet" is %s', (text, part, is) =>
    expect(isStrictSubnetOf(parseFlannelPodCidrs(text), part)).toBe(is),
  )
})
