import { createCollectorTools } from '@drover/test/kit/fake-host/collector-tools.ts'
import { expect, it } from 'vitest'
import { readDhcpRanges } from './software.ts'

it.each([
  [
    'dnsmasq',
    '/etc/dnsmasq.conf',
    '#dhcp-range=10.9.0.1,10.9.0.9\ndhcp-range=10.0.0.100,10.0.0.200,255.255.255.0,12h',
  ],
  [
    'pihole-FTL',
    '/etc/dnsmasq.d/lan',
    'dhcp-range=10.1.0.0,static\ndhcp-range=set:lan, 10.0.0.100, 10.0.0.200',
  ],
  ['dhcpd', '/etc/dhcp/dhcpd.conf', 'subnet 10.0.0.0 netmask 255.255.255.0 { range 10.0.0.100 10.0.0.200; }'],
  [
    'kea-dhcp4',
    '/etc/kea/kea-dhcp4.conf',
    '// "pool": "10.9.0.1-10.9.0.9"\n{ "pool": "10.0.0.100 - 10.0.0.200" }',
  ],
])('reports the DHCP ranges of %s only while it is running', async (unit, path, text) => {
  expect(await readDhcpRanges(await createCollectorTools({ [path]: text }, unit))).toEqual([
    '10.0.0.100-10.0.0.200',
  ])
  expect(await readDhcpRanges(await createCollectorTools({ [path]: text }))).toBeNull()
})
