import { createHash } from 'node:crypto'
import { COPY_FRAME, COPY_HEAD, COPY_TAG, copyFrame, DroverError, type Snapshot } from '@drover/protocol'
import { type CopyOpener, copyOpener } from '@drover/protocol/node'
import type { SealedCopy } from './copy-store.ts'

const damaged = (said: string): DroverError =>
  new DroverError('copy.damaged', `the copy can't be opened: ${said}`)

/**
 * Yields a backup's decrypted frames in order, using the first key that works. Throws `copy.damaged` at the
 * first frame that fails authentication.
 */
export async function* openFrames(
  { bytes, data }: SealedCopy,
  keys: readonly Uint8Array[],
): AsyncGenerator<Uint8Array> {
  const chunks = data[Symbol.asyncIterator]()
  const fill = filling(chunks)
  try {
    const start = await fill(new Uint8Array(Math.min(COPY_HEAD, bytes)))
    const openers = keys.map((key) => copyOpener(start, key)).filter((opener) => opener !== null)
    const [{ layout } = { layout: null }] = openers
    if (layout === null) throw damaged('it has no header')
    if (bytes !== layout.total)
      throw damaged(`it has ${String(bytes)} bytes instead of ${String(layout.total)}`)
    const sealed = new Uint8Array(COPY_FRAME + COPY_TAG)
    // The bytes read past the header belong to the first frame.
    let had = start.length - layout.head
    sealed.set(start.subarray(layout.head))
    for (let index = 0; index < layout.frames; index += 1) {
      const here = sealed.subarray(0, copyFrame(layout, index).plain + COPY_TAG)
      await fill(here.subarray(had))
      had = 0
      const plain = openedBy(openers, index, here)
      if (plain === null) throw damaged(`frame ${String(index)} was changed, or encrypted with another key`)
      yield plain
    }
  } finally {
    await chunks.return?.()
  }
}

/** Decrypts a frame, and discards the other openers once one has worked. */
const openedBy = (openers: CopyOpener[], index: number, sealed: Uint8Array): Uint8Array | null => {
  for (const opener of openers) {
    const plain = opener.open(index, sealed)
    if (plain === null) continue
    openers.splice(0, openers.length, opener)
    return plain
  }
  return null
}

/**
 * Returns a function that fills successive buffers from chunks of any length. It throws `copy.damaged` if the
 * chunks end early.
 */
const filling = (chunks: AsyncIterator<Uint8Array>): ((into: Uint8Array) => Promise<Uint8Array>) => {
  let rest: Uint8Array = new Uint8Array()
  return async (into) => {
    for (let had = 0; had < into.length;) {
      if (rest.length === 0) {
        const next = await chunks.next()
        if (next.done === true) throw damaged('it ends early')
        rest = next.value
      }
      const part = rest.subarray(0, into.length - had)
      into.set(part, had)
      had += part.length
      rest = rest.subarray(part.length)
    }
    return into
  }
}

/**
 * Decrypts a whole backup and compares its hash with the snapshot's. Throws `copy.damaged` if it doesn't
 * match.
 */
export const proveCopy = async (
  copy: SealedCopy,
  keys: readonly Uint8Array[],
  snapshot: Snapshot,
): Promise<void> => {
  const hash = createHash('sha256')
  for await (const plain of openFrames(copy, keys)) hash.update(plain)
  if (hash.digest('hex') !== snapshot.sha256) throw damaged("it isn't the expected snapshot")
}
