/** Reads exact amounts from a stream whose chunks have any length. Disposing of it releases the stream. */
export type ByteReader = AsyncDisposable & {
  /** Returns up to `max` bytes without copying them, or none at the end of the stream. */
  readonly some: (max: number) => Promise<Uint8Array>
  /** Returns `length` bytes, or fewer if the stream ends first. */
  readonly exactly: (length: number) => Promise<Uint8Array>
  readonly isAtEnd: () => Promise<boolean>
}

/** The source must not reuse a buffer that it has yielded. */
export const createByteReader = (source: AsyncIterable<Uint8Array>): ByteReader => {
  const chunks = source[Symbol.asyncIterator]()
  let rest: Uint8Array = new Uint8Array()
  const isAtEnd = async (): Promise<boolean> => {
    while (rest.length === 0) {
      const next = await chunks.next()
      if (next.done === true) return true
      rest = next.value
    }
    return false
  }
  const some = async (max: number): Promise<Uint8Array> => {
    await isAtEnd()
    const part = rest.subarray(0, max)
    rest = rest.subarray(part.length)
    return part
  }
  const exactly = async (length: number): Promise<Uint8Array> => {
    const parts: Uint8Array[] = []
    for (let missing = length; missing > 0 && !(await isAtEnd());) {
      const part = await some(missing)
      if (part.length === length) return part
      parts.push(part)
      missing -= part.length
    }
    return Buffer.concat(parts)
  }
  return {
    some,
    exactly,
    isAtEnd,
    [Symbol.asyncDispose]: async () => {
      await chunks.return?.()
    },
  }
}
