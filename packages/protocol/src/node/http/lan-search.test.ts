import { expect, it } from 'vitest'
import { lanInterfaceOf, listNeighbours } from './lan-search.ts'

it('lists a subnet from its own address outwards, without the network and broadcast addresses', () =>
  expect(listNeighbours('192.168.1.5/29').map((ip) => ip.slice(10))).toEqual(['5', '4', '6', '3', '2', '1']))

it('lists only the part of a large network around its own address, and nothing for a /32', () => {
  const all = listNeighbours('10.1.77.9/8')
  expect([all.length, all.at(-1), all.includes('10.1.76.1')]).toEqual([1022, '10.1.79.254', true])
  expect(listNeighbours('10.1.77.9/32')).toEqual([])
})

it.each([
  ['https://192.168.1.20:8443', 'wlan0'],
  ['https://192.168.2.20:8443', undefined],
  ['https://drover.example:8443', undefined],
  ['https://[fd00::1]:8443', undefined],
])('%s is on the network of %s', (url, iface) =>
  expect(lanInterfaceOf(url, { docker0: '172.17.0.1/16', wlan0: '192.168.1.5/24' })).toBe(iface),
)
