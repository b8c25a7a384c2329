import { createReadStream } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import {
  BACKUP_FRAME_BYTES,
  backupFrameAt,
  errorMessageOf,
  formatContentRange,
  type BackupUploadStatus,
  BackupUploadStatusSchema,
  DroverError,
  frameIndexAtOffset,
  ProblemSchema,
  tryParseJson,
} from '@drover/protocol'
import { type BackupEncryptor, freeBytes } from '@drover/protocol/node'
import type { UploadRequest, UploadTarget } from '../net.ts'
import { connectPinned } from './pinned-tls.ts'

/** The number of consecutive attempts allowed without any progress. */
const MAX_ATTEMPTS_WITHOUT_PROGRESS = 3
const IDLE_TIMEOUT_MS = 60_000
/**
 * How long to wait for the response after the last byte is sent. It is long because the coordinator first
 * decrypts and verifies the entire backup.
 */
const VERIFY_TIMEOUT_MS = 900_000
const MAX_RESPONSE_BYTES = 65_536

const unreachableError = (target: UploadTarget, reason: string): DroverError =>
  new DroverError('copy.unreached', `${new URL(target.url).host}: ${reason}`)

type UploadRequestOptions = {
  readonly method: 'GET' | 'PUT'
  readonly headers: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

/** Opens a request over a pinned TLS connection. Uploads never go to an unpinned server. */
const openRequest = async (
  target: UploadTarget,
  { method, headers, signal }: UploadRequestOptions,
): Promise<ClientRequest> => {
  const url = new URL(target.url)
  if (url.protocol !== 'https:' || target.pin === null)
    throw unreachableError(target, "its key isn't known, and backups only go to the coordinator")
  const socket = await connectPinned(url, target.pin).catch((error: unknown) => {
    throw unreachableError(target, errorMessageOf(error))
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
    timeout: IDLE_TIMEOUT_MS,
    createConnection: () => socket,
  })
}

/** Reads the backup's upload status from the coordinator's response, or throws the error in it. */
const readResponse = async (target: UploadTarget, response: IncomingMessage): Promise<BackupUploadStatus> => {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > MAX_RESPONSE_BYTES) throw unreachableError(target, 'its answer is larger than 64 KiB')
    chunks.push(chunk)
  }
  const body = tryParseJson(Buffer.concat(chunks).toString('utf8'))
  const status = BackupUploadStatusSchema.safeParse(body)
  if (response.statusCode === 200 && status.success) return status.data
  const problem = ProblemSchema.safeParse(body)
  if (problem.success) throw new DroverError(problem.data.code, problem.data.message)
  throw unreachableError(target, `it returned ${String(response.statusCode)}`)
}

/** Waits for the response to a request. Connection errors become copy.unreached. */
const responseOf = (target: UploadTarget, sent: ClientRequest): Promise<BackupUploadStatus> =>
  new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(error instanceof DroverError ? error : unreachableError(target, error.message))
    sent.on('timeout', () => sent.destroy(new Error('no answer for too long')))
    sent.on('error', fail)
    sent.on('response', (response) => void readResponse(target, response).then(resolve, fail))
  })

/** Queries how much of a backup the coordinator has received. */
export const getUploadStatus = async (
  target: UploadTarget,
  signal: AbortSignal,
): Promise<BackupUploadStatus> => {
  const sent = await openRequest(target, { method: 'GET', headers: {}, signal })
  sent.end()
  return responseOf(target, sent)
}

/** Uploads a file under `root` as it is. */
export const sendFile = async (
  root: string,
  file: UploadTarget & { readonly from: string },
  signal: AbortSignal,
): Promise<void> => {
  const path = `${root}${file.from}`
  const { size } = await stat(path)
  const headers = { 'content-type': 'application/octet-stream', 'content-length': String(size) }
  const sent = await openRequest(file, { method: 'PUT', headers, signal })
  const source = createReadStream(path).on('error', (error) => sent.destroy(error))
  source.pipe(sent)
  try {
    await responseOf(file, sent)
  } finally {
    source.destroy()
    sent.destroy()
  }
}

/** Yields the encrypted backup from an offset, frame by frame. */
async function* encryptedFramesFrom(
  file: FileHandle,
  { head, layout, seal }: BackupEncryptor,
  offset: number,
): AsyncGenerator<Uint8Array> {
  if (offset < head.length) yield head.slice(offset)
  const plain = new Uint8Array(BACKUP_FRAME_BYTES)
  const last = layout.frames - 1
  for (let index = frameIndexAtOffset(layout, offset); index <= last; index += 1) {
    const frame = backupFrameAt(layout, index)
    await readExactly(file, plain.subarray(0, frame.plain), frame.from)
    const sealed = seal(index, plain.subarray(0, frame.plain))
    yield sealed.subarray(Math.max(0, offset - frame.at))
  }
}

const readExactly = async (file: FileHandle, into: Uint8Array, from: number): Promise<void> => {
  for (let filled = 0; filled < into.length;) {
    const { bytesRead } = await file.read(into, filled, into.length - filled, from + filled)
    if (bytesRead === 0) throw new DroverError('snapshot.damaged', 'the snapshot is shorter than before')
    filled += bytesRead
  }
}

type UploadSegment = {
  readonly file: FileHandle
  readonly offset: number
  readonly signal: AbortSignal
  readonly onSent: (bytes: number) => void
}

/**
 * Sends the backup from an offset to its end. Writes respect backpressure, so only a frame or two are in
 * memory.
 */
const send = async (
  upload: UploadRequest,
  { file, offset, signal, onSent }: UploadSegment,
): Promise<BackupUploadStatus> => {
  const { total } = upload.sealer.layout
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': String(total - offset),
    'content-range': formatContentRange(offset, total),
  }
  const sent = await openRequest(upload, { method: 'PUT', headers, signal })
  const over = new AbortController()
  const isOver = (): boolean => over.signal.aborted
  const responsePromise = responseOf(upload, sent).finally(() => over.abort())
  responsePromise.catch(() => undefined)
  try {
    for await (const bytes of encryptedFramesFrom(file, upload.sealer, offset)) {
      if (isOver()) break
      const { length } = bytes
      await writeChunk(sent, bytes, over.signal)
      onSent(length)
      if (!isOver()) freeBytes(bytes)
    }
    sent.setTimeout(VERIFY_TIMEOUT_MS)
    if (!isOver()) sent.end()
    return await responsePromise
  } finally {
    sent.destroy()
  }
}

/** Resolves when the bytes are written or the request has ended. */
const writeChunk = (sent: ClientRequest, bytes: Uint8Array, over: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      over.removeEventListener('abort', done)
      resolve()
    }
    over.addEventListener('abort', done)
    sent.write(bytes, done)
  })

/**
 * Returns true for upload errors that a retry may fix: a dropped connection, or a resume offset beyond what
 * the coordinator has received.
 */
const isTransient = (error: unknown): boolean =>
  error instanceof DroverError &&
  (error.code === 'copy.unreached' || error.code === 'copy.cut' || error.code === 'copy.range')

/**
 * Uploads a file under `root` to the coordinator. After a dropped connection it resumes from the received
 * offset, as long as attempts keep making progress.
 */
export const uploadFile = async (
  root: string,
  upload: UploadRequest,
  signal: AbortSignal,
): Promise<{ sent: number }> => {
  const { total } = upload.sealer.layout
  await using file = await open(`${root}${upload.from}`, 'r')
  let sent = 0
  let furthest = -1
  for (let left = MAX_ATTEMPTS_WITHOUT_PROGRESS; ; left -= 1) {
    try {
      const { bytes: offset, whole: isComplete } = await getUploadStatus(upload, signal)
      if (isComplete) return { sent }
      if (offset > furthest) left = MAX_ATTEMPTS_WITHOUT_PROGRESS
      furthest = Math.max(furthest, offset)
      upload.onBytes(offset, total)
      let position = offset
      const onSent = (bytes: number): void => {
        sent += bytes
        position += bytes
        upload.onBytes(position, total)
      }
      await send(upload, { file, offset, signal, onSent })
      return { sent }
    } catch (error) {
      if (left <= 1 || signal.aborted || !isTransient(error)) throw error
      await wait(500 + Math.random() * 1500, undefined, { signal }).catch(() => undefined)
    }
  }
}
