import type { EventEmitter } from 'node:events'

/** Lists of at least this many characters are written to a pooled buffer. */
const LONG_LIST_CHARS = 32_768
const OPENING_BRACKET = 0x5b
const COMMA = 0x2c
const CLOSE = 0x5d
/** The maximum UTF-8 size of one UTF-16 code unit. */
const MAX_BYTES_PER_CHAR = 3

/**
 * Reusable buffers for long lists. Two are kept, because a client that polls in a tight loop sends its next
 * request just before the previous response finishes.
 */
const bufferPool: Buffer[] = []
const MAX_POOLED_BUFFERS = 2

const acquireBuffer = (bytes: number): Buffer => {
  const at = bufferPool.findIndex(({ length }) => length >= bytes)
  return (at === -1 ? undefined : bufferPool.splice(at, 1)[0]) ?? Buffer.allocUnsafeSlow(bytes)
}

/** Returns a buffer to the pool, which keeps the largest ones. */
const releaseBuffer = (buffer: Buffer): void => {
  bufferPool.push(buffer)
  bufferPool.sort((a, b) => b.length - a.length).splice(MAX_POOLED_BUFFERS)
}

/**
 * Joins serialised items into a JSON array. A long list is written into a pooled buffer, because allocating
 * half a megabyte per response would soon trigger full garbage collections. It is sent in one piece, because
 * each chunk of a stream would wait for other work on the event loop.
 */
export const buildJsonArrayBody = (items: readonly string[], response: EventEmitter): string | Buffer => {
  const length = items.reduce((sum, item) => sum + item.length + 1, 1)
  if (length < LONG_LIST_CHARS) return `[${items.join(',')}]`
  const buffer = acquireBuffer(length * MAX_BYTES_PER_CHAR)
  response.once('finish', () => releaseBuffer(buffer))
  let end = 0
  for (const item of items) {
    buffer[end] = end === 0 ? OPENING_BRACKET : COMMA
    end += 1 + buffer.write(item, end + 1)
  }
  buffer[end] = CLOSE
  return buffer.subarray(0, end + 1)
}
