import { expect, it } from 'vitest'
import { createNetworkWatch } from './network-watch.ts'

it('calls back for each network change after the first poll', () => {
  const texts = ['a', 'a', 'b', 'b', 'a']
  let changes = 0
  const watch = createNetworkWatch(
    () => (changes += 1),
    () => texts.shift() ?? '',
  )
  const seen = Array.from({ length: 5 }, () => (watch.poll(), changes))
  expect(seen).toEqual([0, 0, 1, 1, 2])
})

it("reports no change when this machine's network is unchanged", () => {
  let changes = 0
  const watch = createNetworkWatch(() => (changes += 1))
  watch.poll()
  watch.poll()
  expect(changes).toBe(0)
})

it('retries at the next poll when the network state cannot be read', () => {
  let changes = 0
  const reads = [
    () => 'a',
    () => {
      throw new Error('EAFNOSUPPORT')
    },
    () => 'b',
  ]
  const watch = createNetworkWatch(
    () => (changes += 1),
    () => reads.shift()?.() ?? '',
  )
  const seen = Array.from({ length: 3 }, () => (watch.poll(), changes))
  expect(seen).toEqual([0, 0, 1])
})
