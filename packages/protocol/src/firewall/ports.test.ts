import { expect, it } from 'vitest'
import { resolvePortEntry } from './ports.ts'

it('a port or range resolves to the requested protocol, and a named port group to its own', () => {
  expect(resolvePortEntry(8_080, 'udp')).toEqual([{ proto: 'udp', ports: [8_080] }])
  expect(resolvePortEntry('8000-8100', 'tcp')).toEqual([{ proto: 'tcp', ports: ['8000-8100'] }])
  expect(resolvePortEntry('telegraf', 'tcp')).toEqual([
    { proto: 'tcp', ports: [8_125] },
    { proto: 'udp', ports: [8_125] },
  ])
  expect(resolvePortEntry('ingress', 'udp')).toEqual([{ proto: 'tcp', ports: [80, 443] }])
})
