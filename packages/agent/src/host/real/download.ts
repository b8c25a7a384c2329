import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { open, unlink } from 'node:fs/promises'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import { DroverError, errorMessageOf } from '@drover/protocol'
import { sendHttpRequest } from '@drover/protocol/node'
import type { DownloadRequest } from '../net.ts'
import { nullIfMissing } from './errno.ts'
import { connectPinned, readHostProxies } from './pinned-tls.ts'
import {
  busyRetryDelayMs,
  DownloadStatusError,
  isPermanentDownloadError,
  parseRetryAfter,
  PermanentDownloadError,
} from './download-errors.ts'

const MAX_REDIRECTS = 5
const MAX_ATTEMPTS = 3
const STALL_MS = 60_000
const MIN_BYTES_PER_STALL_WINDOW = 1024 * 60

const originError = (message: string): DroverError => new DroverError('binary.origin', message)

/** A download request with the `root` folder that is prefixed to the host's paths. */
type RootedDownload = DownloadRequest & { readonly root: string }
type Server = Pick<RootedDownload, 'pin' | 'authorization' | 'root'>

const HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'drover-agent' }

const sendRequest = async (url: URL, server: Server, signal: AbortSignal): Promise<IncomingMessage> => {
  try {
    return server.pin !== null && url.protocol === 'https:'
      ? await sendPinnedRequest(url, { ...server, pin: server.pin }, signal)
      : await sendHttpRequest(url, {
          proxies: readHostProxies(server.root),
          headers: HEADERS,
          timeoutMs: STALL_MS,
          signal,
        })
  } catch (error) {
    if (error instanceof DroverError) throw error
    throw originError(`${url.host}: ${errorMessageOf(error)}`)
  }
}

const sendPinnedRequest = async (
  url: URL,
  { pin, authorization, root }: Server & { readonly pin: string },
  signal: AbortSignal,
): Promise<IncomingMessage> => {
  const socket = await connectPinned(url, pin, root)
  const headers = {
    ...HEADERS,
    connection: 'close',
    ...(authorization === undefined ? {} : { authorization }),
  }
  return new Promise((resolve, reject) => {
    // Send the request over the TLS socket whose key was just verified. Don't set `agent: false`, because
    // Node would then open an unverified connection of its own.
    const sent = httpRequest(
      url.href.replace(/^https:/, 'http:'),
      { headers, timeout: STALL_MS, signal, createConnection: () => socket },
      resolve,
    )
    sent.on('timeout', () => sent.destroy(new Error('no data for 60 s')))
    sent.on('error', reject)
    sent.end()
  })
}

/** Follows up to five redirects to the file. It never goes from HTTPS to HTTP, or away from a pinned server. */
const followRedirects = async (
  from: string,
  server: Server,
  signal: AbortSignal,
): Promise<IncomingMessage> => {
  let url = new URL(from)
  for (let left = MAX_REDIRECTS; left >= 0; left -= 1) {
    const response = await sendRequest(url, server, signal)
    const { statusCode = 0 } = response
    if (statusCode === 200) return response
    response.destroy()
    const { location, 'retry-after': after } = response.headers
    if (statusCode < 300 || statusCode > 399 || location === undefined || server.pin !== null)
      throw new DownloadStatusError(url, statusCode, parseRetryAfter(after, Date.now()))
    const next = new URL(location, url)
    if (url.protocol === 'https:' && next.protocol !== 'https:')
      throw new PermanentDownloadError(`${url.host} redirects to an address without HTTPS`)
    url = next
  }
  throw new PermanentDownloadError(`${url.host} keeps redirecting`)
}

const sizeOf = (response: IncomingMessage): number | null => {
  const encoding = response.headers['content-encoding'] ?? 'identity'
  if (encoding !== 'identity')
    throw new PermanentDownloadError(`the origin sent the file compressed (${encoding})`)
  const length = Number(response.headers['content-length'] ?? Number.NaN)
  return Number.isInteger(length) && length >= 0 ? length : null
}

/** Aborts a response that averages less than 1 KiB/s over a minute. */
const watchSpeed = (response: IncomingMessage, receivedBytes: () => number): (() => void) => {
  let before = 0
  const timer = setInterval(() => {
    if (receivedBytes() - before < MIN_BYTES_PER_STALL_WINDOW)
      response.destroy(new Error('slower than 1 KiB/s for a minute'))
    before = receivedBytes()
  }, STALL_MS)
  return () => clearInterval(timer)
}

const receive = async (
  download: RootedDownload,
  path: string,
  signal: AbortSignal,
): Promise<{ bytes: number; sha256: string }> => {
  const response = await followRedirects(download.url, download, signal)
  const total = sizeOf(response)
  if (total !== null && total > download.maxBytes)
    throw new PermanentDownloadError(
      `the file has ${String(total)} bytes; the limit is ${String(download.maxBytes)}`,
    )
  const hash = createHash('sha256')
  const file = await open(path, 'wx', 0o600)
  let bytes = 0
  const unwatch = watchSpeed(response, () => bytes)
  const abort = (): void => void response.destroy(new Error('cancelled'))
  signal.addEventListener('abort', abort)
  if (signal.aborted) abort()
  try {
    for await (const chunk of response as AsyncIterable<Uint8Array>) {
      bytes += chunk.length
      if (bytes > (total ?? download.maxBytes))
        throw new PermanentDownloadError('the origin sent more than it had announced')
      hash.update(chunk)
      // Only steps download, so this may block. It writes everything, whereas write may stop short on a full disk.
      writeFileSync(file.fd, chunk)
      download.onBytes(bytes, total)
    }
    if (total !== null && bytes < total)
      throw originError(`interrupted after ${String(bytes)} of ${String(total)} bytes`)
    await file.sync()
  } finally {
    unwatch()
    signal.removeEventListener('abort', abort)
    await file.close()
  }
  return { bytes, sha256: hash.digest('hex') }
}

/** Converts the error of a failed attempt to a DroverError with a readable message. */
const toDroverError = (error: unknown): DroverError => {
  const message = errorMessageOf(error)
  if (message.startsWith('ENOSPC'))
    return new DroverError('step.space', 'the disk is full', { evidence: message })
  return error instanceof DroverError ? error : originError(message)
}

/**
 * Creates a function that returns the delay in ms before the next attempt, or null if attempts are exhausted
 * or a retry wouldn't help.
 */
const createRetryPolicy = ({ url, onBusy }: DownloadRequest): ((fault: DroverError) => number | null) => {
  let left = MAX_ATTEMPTS - 1
  let waited = 0
  return (fault) => {
    if (fault.code === 'step.space' || isPermanentDownloadError(fault)) return null
    const busy = busyRetryDelayMs(fault, waited)
    if (busy === null) {
      left -= 1
      return left < 0 ? null : 500 + Math.random() * 1500
    }
    waited += busy
    onBusy?.(`${new URL(url).host} is busy, trying again in ${String(Math.ceil(busy / 1000))} s`)
    return busy
  }
}

/**
 * Downloads a file to a path under `root`, deleting partial files. It makes three attempts, each from the
 * start, plus any retries that a busy server asks for.
 */
export const downloadFile = async (
  root: string,
  download: DownloadRequest,
  signal: AbortSignal,
): Promise<{ bytes: number; sha256: string }> => {
  const path = `${root}${download.to}`
  const retryDelayMs = createRetryPolicy(download)
  for (;;) {
    await nullIfMissing(unlink(path))
    try {
      return await receive({ ...download, root }, path, signal)
    } catch (error) {
      await nullIfMissing(unlink(path))
      const fault = toDroverError(error)
      const pause = signal.aborted ? null : retryDelayMs(fault)
      if (pause === null) throw fault
      await wait(pause, undefined, { signal }).catch(() => undefined)
    }
  }
}
