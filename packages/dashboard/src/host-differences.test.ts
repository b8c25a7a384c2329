import { buildOverviewHost, TEST_OVERVIEW_TIMESTAMP } from '@drover/test/kit/builders/overview.ts'
import { expect, it } from 'vitest'
import { compareHosts } from './host-differences.ts'

it('compareHosts finds the most common host configuration and lists outliers, most serious first', () => {
  const patches = [
    {},
    {},
    { kernel: '6.0' },
    { clockMs: -4_200, kernel: '6.0' },
    { fsyncUs: 38_000 },
    { cluster: null, version: null, k3s: null },
    { silentSince: TEST_OVERVIEW_TIMESTAMP - 3 * 86_400_000 },
    { silentSince: TEST_OVERVIEW_TIMESTAMP - 60_000, clockMs: 900 },
    { cluster: null },
  ]
  const { usual, alike, rest } = compareHosts(
    patches.map((patch, at) => buildOverviewHost(String(at), patch)),
    TEST_OVERVIEW_TIMESTAMP,
  )
  expect([usual.join(', '), alike]).toEqual([
    'Debian 12, kernel 6.1, amd64, k3s v1.36.2+k3s1, Drover agent 0.1.0',
    3,
  ])
  expect(rest.map(({ what, hosts }) => `${what}: ${hosts.map(({ name }) => name).join()}`)).toEqual([
    'unreachable for 3 d: 6',
    'clock is off: 3',
    'slow disk: 4',
    'kernel 6.0: 2,3',
    'has k3s, but no cluster: 8',
    'not in a cluster: 5',
  ])
})
