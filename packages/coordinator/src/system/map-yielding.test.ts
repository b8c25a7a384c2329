import { expect, it } from 'vitest'
import { mapYielding } from './map-yielding.ts'

it('maps items in order and yields to the event loop when mapping is slow', async () => {
  const seen: string[] = []
  const others = (): void => {
    seen.push('served')
    if (seen.length < 10) setImmediate(others)
  }
  setImmediate(others)
  const made = await mapYielding([1, 2, 3], (item) => {
    seen.push('item')
    for (const began = performance.now(); performance.now() - began < 13;);
    return item * 2
  })
  expect(made).toEqual([2, 4, 6])
  expect(seen.slice(0, 5)).toEqual(['item', 'served', 'item', 'served', 'item'])
  expect(await mapYielding([], String)).toEqual([])
})
