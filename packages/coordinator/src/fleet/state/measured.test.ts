import { FALLBACK_ROUTE } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { StoredInventory } from '../../store/hosts.ts'
import { hostMeasurementsOf } from './measured.ts'

it("a host's networks don't include Drover's own route to the Service range", () => {
  const routes = [
    { dst: '10.43.0.0/16', via: null, dev: 'eth1', metric: FALLBACK_ROUTE.metric, table: 'main' },
    { dst: '10.43.7.0/24', via: '10.0.0.1', dev: 'eth0', metric: 0, table: 'main' },
  ]
  const sections = {
    hardware: { cpu: {} },
    state: { data: {} },
    network: { nics: [], routes, defaultRoute: null },
  }
  const inventory = { sections, seenAt: { network: 1 } } as unknown as StoredInventory
  expect(hostMeasurementsOf(inventory, 0)?.value.routes).toEqual(['10.43.7.0/24'])
})
