import { randomInt } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import type { Ms } from '../../base/ids.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { DroverError } from '../../errors/index.ts'
import { isWebPage, retryAfterOf, WEB_PAGE_FAILURE } from '../../net/http-responses.ts'
import type { ProxySettings } from '../../net/proxy.ts'
import {
  busyRetryDelayMs,
  DownloadStatusError,
  isPermanentDownloadError,
  PermanentDownloadError,
} from './download-errors.ts'
import { followRedirects, type HttpRequestOptions, sendHttpRequest } from './http-request.ts'

type Timing = { readonly stallMs: Ms; readonly retryMs: Ms }

export type DownloadOptions = {
  readonly proxies: ProxySettings
  readonly headers: HttpRequestOptions['headers']
  readonly signal: AbortSignal
  /**
   * Opens each connection to a server with a pinned certificate. Redirects from such a server aren't
   * followed, and HTML files are accepted from it.
   */
  readonly connectPinned?: () => Promise<NonNullable<HttpRequestOptions['socket']>>
  /** The bytes that the caller already has. */
  readonly from?: number
  readonly maxBytes?: number
  readonly progress?: {
    readonly onBytes?: (bytes: number, total: number | null) => void
    /** Gets the reason for each pause before another attempt. */
    readonly onRetry?: ((message: string) => void) | undefined
  }
  /** Only tests pass this. */
  readonly timing?: Timing
}

const TIMING: Timing = { stallMs: 60_000, retryMs: 1_000 }
/** An attempt, or one minute of an attempt, that receives fewer bytes than this has made no progress. */
const MIN_PROGRESS_BYTES = 61_440
/**
 * The maximum number of consecutive attempts without progress. A download that is under way gets more
 * attempts, so that it survives a short outage. A download from a pinned server doesn't, because that server
 * is a coordinator and its standby should be tried soon.
 */
const MAX_ATTEMPTS = { usual: 3, underWay: 9 } as const
const MAX_RETRY_DELAY_MS = 30_000

type Download = DownloadOptions & Timing & { readonly url: URL; readonly maxBytes: number }

const request = async (download: Download, offset: number): Promise<IncomingMessage> => {
  const { url, proxies, signal, connectPinned, stallMs: timeoutMs } = download
  const headers = {
    ...download.headers,
    'accept-encoding': 'identity',
    ...(offset > 0 && { range: `bytes=${String(offset)}-` }),
  }
  const options = { proxies, signal, headers, timeoutMs }
  return connectPinned === undefined
    ? followRedirects(url, options)
    : sendHttpRequest(url, { ...options, socket: await connectPinned() })
}

const checkResponse = (url: URL, { statusCode = 0, headers }: IncomingMessage): void => {
  if (statusCode !== 200 && statusCode !== 206)
    throw new DownloadStatusError(url, statusCode, retryAfterOf(headers))
  const { 'content-encoding': encoding = 'identity' } = headers
  if (encoding !== 'identity')
    throw new PermanentDownloadError(`${url.host} sent the file compressed (${encoding})`)
}

/** Where a response's body starts in the file, and the file's size. A server may ignore the range. */
const extentOf = (
  { url, maxBytes }: Download,
  { statusCode, headers }: IncomingMessage,
  offset: number,
): { readonly start: number; readonly total: number | null } => {
  const range = headers['content-range'] ?? ''
  const start = Number(/^bytes (\d+)/.exec(range)?.[1] ?? (statusCode === 206 ? offset : 0))
  if (start > offset) throw new PermanentDownloadError(`${url.host} sent the wrong part of the file`)
  const total = start + Number(headers['content-length'])
  if (total > maxBytes)
    throw new PermanentDownloadError(`the file has ${String(total)} bytes; the limit is ${String(maxBytes)}`)
  return { start, total: Number.isInteger(total) ? total : null }
}

/** Yields a response's body, and fails if it trickles or is cut off. */
async function* readBody(response: IncomingMessage, stallMs: Ms): AsyncGenerator<Buffer> {
  let recentBytes = 0
  const timer = setInterval(() => {
    if (recentBytes < MIN_PROGRESS_BYTES) response.destroy(new Error('the download has stalled'))
    recentBytes = 0
  }, stallMs)
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      recentBytes += chunk.length
      yield chunk
    }
  } catch (error) {
    const isCut = (error as NodeJS.ErrnoException).code === 'ECONNRESET'
    throw isCut ? new Error('the connection was cut off', { cause: error }) : error
  } finally {
    clearInterval(timer)
  }
}

const refuseWebPage = ({ connectPinned }: Download, firstChunk: Buffer): void => {
  if (connectPinned === undefined && isWebPage(firstChunk.toString('latin1', 0, 256)))
    throw new Error(WEB_PAGE_FAILURE)
}

/** Makes one attempt, and yields the file from `offset` on. */
async function* attempt(download: Download, offset: number): AsyncGenerator<Uint8Array> {
  const { url, maxBytes, stallMs } = download
  const response = await request(download, offset)
  try {
    // 416 means that there are no bytes after `offset`. The caller's checksum shows whether the bytes that it
    // already has are correct.
    if (response.statusCode === 416 && offset > 0) return
    checkResponse(url, response)
    const { start, total } = extentOf(download, response, offset)
    let at = start
    for await (const chunk of readBody(response, stallMs)) {
      if (at === 0) refuseWebPage(download, chunk)
      const fresh = chunk.subarray(Math.max(0, offset - at))
      at += chunk.length
      if (at > maxBytes)
        throw new PermanentDownloadError(`${url.host} sent more than ${String(maxBytes)} bytes`)
      if (fresh.length === 0) continue
      yield fresh
      download.progress?.onBytes?.(at, total)
    }
  } finally {
    response.destroy()
  }
}

/** Returns a function that takes each failure, and returns the delay before the next attempt or null. */
const createRetryPolicy = ({ from = 0, retryMs, connectPinned }: Download) => {
  let progressAt = from
  let failures = 0
  let busyMs = 0
  return (error: DroverError, offset: number): Ms | null => {
    if (isPermanentDownloadError(error)) return null
    if (offset - progressAt >= MIN_PROGRESS_BYTES) {
      progressAt = offset
      failures = 0
    }
    const busy = busyRetryDelayMs(error, busyMs)
    if (busy !== null) {
      busyMs += busy
      return busy
    }
    failures += 1
    const isUnderWay = progressAt > from && connectPinned === undefined
    if (failures >= (isUnderWay ? MAX_ATTEMPTS.underWay : MAX_ATTEMPTS.usual)) return null
    return Math.min(MAX_RETRY_DELAY_MS, retryMs * 2 ** (failures - 1)) * (randomInt(50, 100) / 100)
  }
}

const toOriginError = ({ host }: URL, cause: unknown): DroverError =>
  cause instanceof DroverError
    ? cause
    : new DroverError('binary.origin', `${host}: ${errorMessageOf(cause)}`, { cause })

/**
 * Streams a file, and resumes where a broken or stalled connection left off. A slow download doesn't time out
 * as long as it makes progress. The caller must verify the file's checksum, and failures throw DroverError
 * `binary.origin`.
 */
export async function* streamDownload(url: URL, options: DownloadOptions): AsyncGenerator<Uint8Array> {
  const { signal } = options
  const onRetry = options.progress?.onRetry
  const download = { maxBytes: Infinity, ...options, ...TIMING, ...options.timing, url }
  const retryDelayMs = createRetryPolicy(download)
  for (let offset = options.from ?? 0; ;)
    try {
      for await (const chunk of attempt(download, offset)) {
        offset += chunk.length
        yield chunk
      }
      return
    } catch (cause) {
      const error = toOriginError(url, cause)
      const pause = signal.aborted ? null : retryDelayMs(error, offset)
      if (pause === null) throw error
      const reason = busyRetryDelayMs(error, 0) === null ? `${error.message};` : `${url.host} is busy,`
      onRetry?.(`${reason} trying again in ${String(Math.ceil(pause / 1000))} s`)
      await wait(pause, undefined, { signal }).catch(() => undefined)
    }
}
