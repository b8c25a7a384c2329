import { FALLBACK_ROUTE } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { ProcRoute } from './proc.ts'
import { routeCidr, isDroverServiceRoute, defaultRouteState, findConflictingRoute } from './default-route.ts'

const route = (iface: string, more: Partial<ProcRoute> = {}): ProcRoute => ({
  iface,
  base: 0,
  mask: 0,
  metric: 0,
  ...more,
})
const lan = route('eth0', { base: 0x0a00_0000, mask: 0xffff_ff00 })
const ours = route(FALLBACK_ROUTE.link, { metric: FALLBACK_ROUTE.metric })

describe('defaultRouteState', () => {
  it.each<[string, readonly ProcRoute[], string]>([
    ['none where only networks are', [lan], 'none'],
    ['ours', [lan, ours], 'ours'],
    ['real', [lan, route('eth0')], 'real'],
    ['real beside ours, whatever the metrics', [ours, route('eth0', { metric: 4_000_000_000 })], 'real'],
    ['real through a tunnel', [route('wg0')], 'real'],
    ['real where it refuses', [route('*')], 'real'],
  ])(
    "a host's default route is classified as real, Drover's dummy route or none: %s",
    (_name, routes, state) => expect(defaultRouteState(routes)).toBe(state),
  )
})

describe('findConflictingRoute', () => {
  const doc = 0xcb00_7100
  it.each<[string, ProcRoute, string | null]>([
    ['the entire network', route('eth0', { base: doc, mask: 0xffff_ff00 }), '203.0.113.0/24 dev eth0'],
    [
      'one of the two addresses',
      route('eth1', { base: doc + 255, mask: 0xffff_ffff }),
      '203.0.113.255/32 dev eth1',
    ],
    ['a neighbour', route('eth0', { base: doc, mask: 0xffff_ff80 }), null],
    ['our own link', route(FALLBACK_ROUTE.link, { base: doc + 254, mask: 0xffff_fffe }), null],
    ['a default route', route('eth0'), null],
  ])(
    "a route conflicts with Drover's dummy interface only if it covers its addresses: %s",
    (_name, one, message) => expect(findConflictingRoute([lan, one])).toBe(message),
  )
})

it("Drover's route to the Kubernetes service CIDR is recognized by its metric", () => {
  const services = route('eth0', { base: 0x0a2b_0000, mask: 0xffff_0000, metric: FALLBACK_ROUTE.metric })
  expect([services, lan, ours].map(isDroverServiceRoute)).toEqual([true, false, false])
  expect(routeCidr(services)).toBe('10.43.0.0/16')
})
