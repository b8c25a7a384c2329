import { expect, it } from 'vitest'
import { parseVpnPorts } from './network-section.ts'

it('returns the port of each VPN tunnel that listens on a fixed port', () => {
  expect([...parseVpnPorts('wg0\t51820\nwg1\t0\n', '')]).toEqual([
    ['wg0', 51_820],
    ['tailscale0', 41_641],
  ])
  expect(parseVpnPorts('', '# the port\nPORT="4000"\n').get('tailscale0')).toBe(4_000)
  expect(parseVpnPorts('', 'PORT=0').size).toBe(0)
})
