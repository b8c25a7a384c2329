import { FALLBACK_ROUTE } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { ProcRoute } from './proc.ts'
import { findDummyRouteFault } from './default-route.ts'

const desired = { services: '10.43.0.0/16', iface: 'eth0' }
const ours: ProcRoute = { iface: FALLBACK_ROUTE.link, base: 0, mask: 0, metric: FALLBACK_ROUTE.metric }
const services: ProcRoute = {
  iface: 'eth0',
  base: 0x0a2b_0000,
  mask: 0xffff_0000,
  metric: FALLBACK_ROUTE.metric,
}
const real: ProcRoute = { iface: 'eth0', base: 0, mask: 0, metric: 1024 }

describe('findDummyRouteFault', () => {
  it.each<[string, readonly ProcRoute[], ReturnType<typeof findDummyRouteFault>]>([
    ['both there', [ours, services], null],
    ['a real one beside them', [ours, services, real], 'not-needed'],
    ['a real one, and only the service route left', [services, real], 'not-needed'],
    ['a real one alone', [real], null],
    ['nothing', [], 'gone'],
    ['the service route gone', [ours], 'service-route-gone'],
    ['the service route on another link', [ours, { ...services, iface: 'eth1' }], 'service-route-gone'],
  ])(
    "Drover's dummy routes are reported as correct, missing or no longer needed: %s",
    (_name, routes, fault) => {
      expect(findDummyRouteFault(routes, desired)).toBe(fault)
      expect(findDummyRouteFault(routes, null)).toBeNull()
    },
  )
})
