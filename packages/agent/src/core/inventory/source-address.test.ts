import { expect, it } from 'vitest'
import { parseIpAddr, parseIpRoute } from '../linux/ip.ts'
import { buildNetworkSection } from './network-section.ts'

/** `ip -j -d addr` output of a host with a DHCP address, a keepalived address and IPv6 privacy extensions. */
const ADDR = JSON.stringify([
  {
    ifname: 'eth0',
    flags: ['BROADCAST', 'MULTICAST', 'UP', 'LOWER_UP'],
    mtu: 1500,
    operstate: 'UP',
    link_type: 'ether',
    address: '52:54:00:12:34:56',
    addr_info: [
      { family: 'inet', local: '10.0.0.5', prefixlen: 32, scope: 'global', valid_life_time: 4294967295 },
      {
        family: 'inet',
        local: '10.0.0.30',
        prefixlen: 24,
        scope: 'global',
        dynamic: true,
        valid_life_time: 3000,
      },
      { family: 'inet', local: '10.0.0.6', prefixlen: 24, scope: 'global', secondary: true },
      { family: 'inet6', local: 'fd00::a1', prefixlen: 64, scope: 'global', temporary: true, dynamic: true },
      { family: 'inet6', local: 'fd00::b2', prefixlen: 64, scope: 'global', deprecated: true, dynamic: true },
      { family: 'inet6', local: 'fd00::30', prefixlen: 64, scope: 'global', mngtmpaddr: true, dynamic: true },
    ],
  },
])
const ROUTES = JSON.stringify([
  { dst: 'default', gateway: '10.0.0.1', dev: 'eth0', protocol: 'dhcp', prefsrc: '10.0.0.30', flags: [] },
  { dst: '10.0.0.0/24', dev: 'eth0', protocol: 'kernel', scope: 'link', prefsrc: '10.0.0.30', flags: [] },
])
const addressesWith = (routes: string): readonly unknown[] =>
  buildNetworkSection({
    links: parseIpAddr(ADDR),
    routes: parseIpRoute(routes, 4),
    physical: new Set(),
    kernel: null,
  }).nics.flatMap((nic) =>
    nic.addresses.map(({ ip, passing = '-', source = 'not told' }) => [ip, passing, source]),
  )

it("the inventory marks each address that is a route's source, secondary, temporary or deprecated", () => {
  expect(addressesWith(ROUTES)).toEqual([
    ['10.0.0.5', '-', null],
    ['10.0.0.30', '-', 'default via 10.0.0.1 dev eth0 proto dhcp src 10.0.0.30'],
    ['10.0.0.6', 'secondary', null],
    ['fd00::a1', 'temporary', 'not told'],
    ['fd00::b2', 'deprecated', 'not told'],
    ['fd00::30', '-', 'not told'],
  ])
})

it('the source of a route without `src` is the first address, and is omitted if there are no routes', () => {
  const bare = JSON.stringify([{ dst: 'default', gateway: '10.0.0.1', dev: 'eth0', flags: ['onlink'] }])
  expect(addressesWith(bare)[0]).toEqual(['10.0.0.5', '-', 'default via 10.0.0.1 dev eth0'])
  expect(addressesWith('[]')[0]).toEqual(['10.0.0.5', '-', 'not told'])
})
