import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { streamJsonArray } from './response-sender.ts'

it.each([0, 1, 900])(
  '%i streamed items form a JSON array, even if one is larger than a chunk',
  async (count) => {
    const items = Array.from({ length: count }, (_, id) => ({
      id,
      text: '€'.repeat(id === 5 ? 400_000 : 1_000),
    }))
    expect(
      (await text(streamJsonArray(items, (item) => JSON.stringify(item)))) === JSON.stringify(items),
    ).toBe(true)
  },
)

it('items are serialised only as the client reads', async () => {
  let serialised = 0
  const stream = streamJsonArray(
    Array.from({ length: 1_000 }),
    () => ((serialised += 1), `"${'a'.repeat(100_000)}"`),
  )
  await stream[Symbol.asyncIterator]().next()
  stream.destroy()
  expect(serialised).toBeLessThan(50)
})
