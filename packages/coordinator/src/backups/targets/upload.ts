import { createHash } from 'node:crypto'
import { open } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { DroverError } from '@drover/protocol'
import { fileErrorText } from '../../system/file-error-text.ts'
import type { Checksum } from '../archives/archive-files.ts'

/** Content that can be read more than once. A chunk is valid only until the next one is requested. */
export type Upload = Checksum & {
  readonly read: (start: number, end: number) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>
}

const CHUNK_BYTES = 1_048_576

export const uploadOfBytes = (content: Uint8Array): Upload => ({
  bytes: content.length,
  sha256: createHash('sha256').update(content).digest('hex'),
  read: (start, end) => [content.subarray(start, end)],
})

export const damagedUpload = (reason: string): DroverError =>
  new DroverError('copy.damaged', `the backup on the coordinator's disk ${reason}`)

/** Reads a file through a few reused buffers, so that memory doesn't depend on its size or on the collector. */
export const uploadOfFile = (path: string, { bytes, sha256 }: Checksum): Upload => {
  const spare: Buffer[] = []
  const unreadable = (error: NodeJS.ErrnoException): never => {
    throw damagedUpload(`can't be read (${fileErrorText(error)})`)
  }
  const read = async function* (start: number, end: number): AsyncGenerator<Uint8Array> {
    await using file = await open(path).catch(unreadable)
    const buffer = spare.pop() ?? Buffer.allocUnsafe(CHUNK_BYTES)
    for (let at = start; at < end;) {
      const { bytesRead } = await file.read(buffer, 0, Math.min(CHUNK_BYTES, end - at), at).catch(unreadable)
      if (bytesRead === 0) throw damagedUpload('is truncated')
      at += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
    spare.push(buffer)
  }
  return { bytes, sha256, read }
}

/** Slows a stream down. All streams that pass through one throttle share its rate. */
export type Throttle = (source: ReturnType<Upload['read']>, signal: AbortSignal) => AsyncIterable<Uint8Array>

type Timer = { readonly now: () => number; readonly wait: (ms: number, signal: AbortSignal) => Promise<void> }

const REAL_TIMER: Timer = {
  now: () => performance.now(),
  wait: (ms, signal) => sleep(ms, undefined, { signal }),
}
const SLICE_MS = 50

export const createThrottle = (
  bytesPerSecond: number | null,
  { now, wait }: Timer = REAL_TIMER,
): Throttle => {
  let freeAt = -Infinity
  return async function* (source, signal) {
    if (bytesPerSecond === null) {
      yield* source
      return
    }
    const sliceBytes = Math.ceil((bytesPerSecond * SLICE_MS) / 1000)
    for await (const chunk of source)
      for (let at = 0; at < chunk.length; at += sliceBytes) {
        const slice = chunk.subarray(at, at + sliceBytes)
        freeAt = Math.max(freeAt, now() - SLICE_MS) + (slice.length * 1000) / bytesPerSecond
        if (freeAt > now()) await wait(freeAt - now(), signal)
        yield slice
      }
  }
}
