import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'

const CHUNK_BYTES = 1_048_576
/** The maximum UTF-8 size of one UTF-16 code unit. */
const MAX_BYTES_PER_CHAR = 3

async function* chunksOf(
  items: readonly unknown[],
  serialize: (item: unknown) => string,
): AsyncGenerator<Buffer> {
  let [chunk, end] = [Buffer.allocUnsafe(CHUNK_BYTES), 0]
  end += chunk.write('[')
  for (const [index, item] of items.entries()) {
    const text = serialize(item)
    const maxBytes = text.length * MAX_BYTES_PER_CHAR + 2
    if (end + maxBytes > chunk.length) {
      yield chunk.subarray(0, end)
      await setImmediate()
      ;[chunk, end] = [Buffer.allocUnsafe(Math.max(CHUNK_BYTES, maxBytes)), 0]
    }
    if (index > 0) end += chunk.write(',', end)
    end += chunk.write(text, end)
  }
  end += chunk.write(']', end)
  yield chunk.subarray(0, end)
}

/** Serialises a JSON array only as fast as the client reads it, so that its size doesn't add to the memory. */
export const streamJsonArray = (items: readonly unknown[], serialize: (item: unknown) => string): Readable =>
  Readable.from(chunksOf(items, serialize), { highWaterMark: 1 })
