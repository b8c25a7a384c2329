/** The budget of one chunk in bytes of JSON and in items. The protocol allows 32 KiB and 1000 items. */
const [MAX_CHUNK_BYTES, MAX_CHUNK_ITEMS] = [24_000, 1_000]

/** Splits items into chunks that each fit in a frame. An empty list gives one empty chunk. */
export const splitIntoChunks = <T>(items: readonly T[]): readonly (readonly T[])[] => {
  const chunks: T[][] = [[]]
  let [size, count] = [0, 0]
  for (const item of items) {
    const bytes = Buffer.byteLength(JSON.stringify(item)) + 1
    if (count === MAX_CHUNK_ITEMS || (size + bytes > MAX_CHUNK_BYTES && size > 0)) {
      chunks.push([])
      ;[size, count] = [0, 0]
    }
    chunks.at(-1)?.push(item)
    size += bytes
    count += 1
  }
  return chunks
}
