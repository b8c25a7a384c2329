import type { EventEmitter } from 'node:events'

/** Lists of at least this many characters are written to a pooled buffer. */
const LONG = 32_768
const [OPEN, COMMA, CLOSE] = [0x5b, 0x2c, 0x5d]
/** The maximum UTF-8 size of one UTF-16 code unit. */
const WIDEST = 3

/**
 * Reusable buffers for long lists. Two are kept, because a client that polls in a tight loop sends its next
 * request just before the previous response finishes.
 */
const spare: Buffer[] = []
const MOST_SPARE = 2

const takePlace = (bytes: number): Buffer => {
  const at = spare.findIndex(({ length }) => length >= bytes)
  return (at === -1 ? undefined : spare.splice(at, 1)[0]) ?? Buffer.allocUnsafeSlow(bytes)
}

/** Returns a buffer to the pool, which keeps the largest ones. */
const giveBack = (place: Buffer): void => {
  spare.push(place)
  spare.sort((a, b) => b.length - a.length).splice(MOST_SPARE)
}

/**
 * Joins serialised items into a JSON array. A long list is written into a pooled buffer, because allocating
 * half a megabyte per response would soon trigger full garbage collections. It is sent in one piece, because
 * each chunk of a stream would wait for other work on the event loop.
 */
export const listBody = (items: readonly string[], response: EventEmitter): string | Buffer => {
  const length = items.reduce((sum, item) => sum + item.length + 1, 1)
  if (length < LONG) return `[${items.join(',')}]`
  const place = takePlace(length * WIDEST)
  response.once('finish', () => giveBack(place))
  let end = 0
  for (const item of items) {
    place[end] = end === 0 ? OPEN : COMMA
    end += 1 + place.write(item, end + 1)
  }
  place[end] = CLOSE
  return place.subarray(0, end + 1)
}
