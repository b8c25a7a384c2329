import { type FileHandle, open } from 'node:fs/promises'
import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import {
  COPY_FRAME,
  copyFrame,
  copyRange,
  type CopyStanding,
  CopyStandingSchema,
  DroverError,
  frameHolding,
  ProblemSchema,
} from '@drover/protocol'
import { type CopySealer, freeBytes } from '@drover/protocol/node'
import type { Upload, UploadTarget } from '../net.ts'
import { connectPinned } from './pinned.ts'

/** The number of consecutive attempts allowed without any progress. */
const TRIES = 3
const SILENCE_MS = 60_000
/** The coordinator decrypts and verifies the entire backup before it responds. */
const JUDGING_MS = 900_000
const LARGEST_ANSWER = 65_536

const unreached = (target: UploadTarget, reason: string): DroverError =>
  new DroverError('copy.unreached', `${new URL(target.url).host}: ${reason}`)

type Asked = {
  readonly method: 'GET' | 'PUT'
  readonly headers: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

/** Opens a request over a pinned TLS connection. Uploads never go to an unpinned server. */
const begin = async (target: UploadTarget, { method, headers, signal }: Asked): Promise<ClientRequest> => {
  const url = new URL(target.url)
  if (url.protocol !== 'https:' || target.pin === null)
    throw unreached(target, "its key isn't known, and copies only go to the coordinator")
  const socket = await connectPinned(url, target.pin).catch((error: unknown) => {
    throw unreached(target, error instanceof Error ? error.message : String(error))
  })
  const all = {
    'user-agent': 'drover-agent',
    connection: 'close',
    authorization: target.authorization,
    ...headers,
  }
  return httpRequest(url.href.replace(/^https:/, 'http:'), {
    method,
    headers: all,
    signal,
    timeout: SILENCE_MS,
    createConnection: () => socket,
  })
}

/** Reads the backup's upload status from the coordinator's response, or throws the error in it. */
const readAnswer = async (target: UploadTarget, answer: IncomingMessage): Promise<CopyStanding> => {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of answer as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > LARGEST_ANSWER) throw unreached(target, 'its answer is larger than 64 KiB')
    chunks.push(chunk)
  }
  const body = parsed(Buffer.concat(chunks).toString('utf8'))
  const standing = CopyStandingSchema.safeParse(body)
  if (answer.statusCode === 200 && standing.success) return standing.data
  const problem = ProblemSchema.safeParse(body)
  if (problem.success) throw new DroverError(problem.data.code, problem.data.message)
  throw unreached(target, `it returned ${String(answer.statusCode)}`)
}

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** Waits for the response to a request. Connection errors become copy.unreached. */
const answerOf = (target: UploadTarget, sent: ClientRequest): Promise<CopyStanding> =>
  new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(error instanceof DroverError ? error : unreached(target, error.message))
    sent.on('timeout', () => sent.destroy(new Error('no answer for too long')))
    sent.on('error', fail)
    sent.on('response', (answer) => void readAnswer(target, answer).then(resolve, fail))
  })

/** Queries how much of a backup the coordinator has received. */
export const askUploaded = async (target: UploadTarget, signal: AbortSignal): Promise<CopyStanding> => {
  const sent = await begin(target, { method: 'GET', headers: {}, signal })
  sent.end()
  return answerOf(target, sent)
}

/** Yields the encrypted backup from an offset, frame by frame. */
async function* sealedFrom(
  file: FileHandle,
  { head, layout, seal }: CopySealer,
  place: number,
): AsyncGenerator<Uint8Array> {
  if (place < head.length) yield head.slice(place)
  const plain = new Uint8Array(COPY_FRAME)
  const last = layout.frames - 1
  for (let index = frameHolding(layout, place); index <= last; index += 1) {
    const frame = copyFrame(layout, index)
    await readWhole(file, plain.subarray(0, frame.plain), frame.from)
    const sealed = seal(index, plain.subarray(0, frame.plain))
    yield sealed.subarray(Math.max(0, place - frame.at))
  }
}

const readWhole = async (file: FileHandle, into: Uint8Array, from: number): Promise<void> => {
  for (let had = 0; had < into.length;) {
    const { bytesRead } = await file.read(into, had, into.length - had, from + had)
    if (bytesRead === 0) throw new DroverError('snapshot.damaged', 'the snapshot is shorter than before')
    had += bytesRead
  }
}

type Stretch = {
  readonly file: FileHandle
  readonly place: number
  readonly signal: AbortSignal
  readonly onSent: (bytes: number) => void
}

/**
 * Sends the backup from an offset to its end. Writes respect backpressure, so only a frame or two are in
 * memory.
 */
const send = async (upload: Upload, { file, place, signal, onSent }: Stretch): Promise<CopyStanding> => {
  const { total } = upload.sealer.layout
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': String(total - place),
    'content-range': copyRange(place, total),
  }
  const sent = await begin(upload, { method: 'PUT', headers, signal })
  const over = new AbortController()
  const isOver = (): boolean => over.signal.aborted
  const answered = answerOf(upload, sent).finally(() => over.abort())
  answered.catch(() => undefined)
  try {
    for await (const bytes of sealedFrom(file, upload.sealer, place)) {
      if (isOver()) break
      const { length } = bytes
      await written(sent, bytes, over.signal)
      onSent(length)
      if (!isOver()) freeBytes(bytes)
    }
    sent.setTimeout(JUDGING_MS)
    if (!isOver()) sent.end()
    return await answered
  } finally {
    sent.destroy()
  }
}

/** Resolves when the bytes are written or the request has ended. */
const written = (sent: ClientRequest, bytes: Uint8Array, over: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      over.removeEventListener('abort', done)
      resolve()
    }
    over.addEventListener('abort', done)
    sent.write(bytes, done)
  })

/**
 * Returns true for errors that a retry may fix: a dropped connection, or an offset that the coordinator
 * hadn't reached yet.
 */
const isPassing = (error: unknown): boolean =>
  error instanceof DroverError &&
  (error.code === 'copy.unreached' || error.code === 'copy.cut' || error.code === 'copy.range')

/**
 * Uploads a file under `root` to the coordinator. After a dropped connection it resumes from the received
 * offset, as long as attempts keep making progress.
 */
export const uploadFrom = async (
  root: string,
  upload: Upload,
  signal: AbortSignal,
): Promise<{ sent: number }> => {
  const { total } = upload.sealer.layout
  const file = await open(`${root}${upload.from}`, 'r')
  let sent = 0
  let best = -1
  try {
    for (let left = TRIES; ; left -= 1) {
      try {
        const { bytes: place, whole } = await askUploaded(upload, signal)
        if (whole) return { sent }
        if (place > best) left = TRIES
        best = Math.max(best, place)
        upload.onBytes(place, total)
        let here = place
        const onSent = (bytes: number): void => {
          sent += bytes
          here += bytes
          upload.onBytes(here, total)
        }
        await send(upload, { file, place, signal, onSent })
        return { sent }
      } catch (error) {
        if (left <= 1 || signal.aborted || !isPassing(error)) throw error
        await wait(500 + Math.random() * 1500, undefined, { signal }).catch(() => undefined)
      }
    }
  } finally {
    await file.close()
  }
}
