import { cidrContains, parseCidr } from '@drover/protocol'
import { expect, it } from 'vitest'
import { aggregateCidrs } from './allowances.ts'

it('leaves IPv4 and IPv6 networks unchanged when they are within the limit', () => {
  expect(aggregateCidrs(['10.0.0.12', 'fd00::11', '192.0.2.0/24', '10.0.0.11/32'], 3)).toEqual([
    '10.0.0.11',
    '10.0.0.12',
    '192.0.2.0/24',
    'fd00::11',
  ])
})

it('aggregates 1,000 addresses into the few networks that contain them', () => {
  const all = Array.from({ length: 1_000 }, (_, at) => `10.7.${String(at % 5)}.${String(1 + (at % 251))}`)
  const networks = aggregateCidrs(all, 12)
  expect(networks).toEqual([0, 1, 2, 3, 4].map((third) => `10.7.${String(third)}.0/24`))
  expect(
    all.filter(
      (ip) => !networks.flatMap((one) => parseCidr(one) ?? []).some((cidr) => cidrContains(cidr, ip)),
    ),
  ).toEqual([])
})
