// `@aws-sdk/client-s3` would save no code, and add 16 MB of memory. It doesn't retry a streamed body, takes a
// portal's web page for a stored object or an empty listing, and reads settings from the environment.
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { AwsV4Signer } from 'aws4fetch'
import { DroverError, isWebPage, parseRetryAfter, type ProxySettings } from '@drover/protocol'
import type { BackupTarget, S3Credentials } from '@drover/protocol/backups'
import { sendHttpRequest } from '@drover/protocol/node'
import { unusable } from '../target-store.ts'
import { connectionErrorOf, isTransient, PORTAL_STATUS, s3ErrorOf, type S3Response } from './errors.ts'
import { textOf } from './xml.ts'

export type S3Address = Pick<BackupTarget, 'url' | 'endpoint' | 'region' | 'addressing'>

export type S3Connection = S3Address &
  Pick<BackupTarget, 'ca'> & {
    readonly credentials: S3Credentials
    readonly proxies: ProxySettings
    /** How long a connection may be silent. */
    readonly stallMs?: number
    /** The delay before the first retry. It doubles with each. */
    readonly retryMs?: number
    readonly now?: () => number
  }

/** A request body whose hashes are known. `send` is called once for each attempt. */
export type S3Body = {
  readonly bytes: number
  readonly md5: Buffer
  readonly sha256: string
  readonly send: (signal: AbortSignal) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>
}

export type S3Request = {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE'
  /** Relative to the target's prefix. Without it, the request is about the bucket. */
  readonly path?: string
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: S3Body
  readonly signal: AbortSignal
}

export type S3Client = {
  /** The start of all keys: empty, or ending in a slash. */
  readonly prefix: string
  readonly now: () => number
  /** Retries what is transient, and returns the last response whatever its status. */
  readonly attempt: (request: S3Request) => Promise<S3Response>
  /** Like `attempt`, but throws unless the request succeeds. */
  readonly call: (request: S3Request) => Promise<S3Response>
  readonly errorOf: (request: S3Request, response: S3Response) => DroverError
  /** Streams an object of a known size, and continues where a broken connection left off. */
  readonly download: (request: S3Request, bytes: number) => AsyncIterable<Uint8Array>
}

const ATTEMPTS = 4
const MAX_RETRY_AFTER_MS = 30_000
const MAX_RESPONSE_BYTES = 8_000_000
/** A server that trickles more slowly than this counts as stalled. */
const MIN_BYTES_PER_MS = 4
const EMPTY_SHA256 = createHash('sha256').digest('hex')
const VERBS = { GET: 'read', HEAD: 'read', PUT: 'write', POST: 'write', DELETE: 'delete' } as const

const encode = (text: string): string =>
  encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  )

/** Resolves a target's defaults. `base` is the URL of its bucket. */
export const locateBucket = ({ url, endpoint, addressing, ...address }: S3Address) => {
  const [bucket = '', ...folders] = url.slice('s3://'.length).split('/').filter(Boolean)
  const region = address.region ?? 'us-east-1'
  const server = endpoint ?? `s3.${region}.amazonaws.com`
  const origin = URL.parse(/^https?:\/\//i.test(server) ? server : `https://${server}`)
  if (origin === null) throw unusable(`the endpoint ${server} isn't a valid address`)
  // Amazon's certificate doesn't cover a bucket with dots in its name.
  const style = addressing ?? (endpoint === null && !bucket.includes('.') ? 'virtual' : 'path')
  const base =
    style === 'path' ? `${origin.origin}/${bucket}` : `${origin.protocol}//${bucket}.${origin.host}`
  return { bucket, region, base, host: origin.host, prefix: folders.map((folder) => `${folder}/`).join('') }
}

export const isSuccess = ({ status }: Pick<S3Response, 'status'>): boolean => status >= 200 && status < 300

const readResponse = async (response: IncomingMessage): Promise<S3Response> => {
  let text = ''
  for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
    text += chunk
    if (text.length > MAX_RESPONSE_BYTES) throw new Error('its response is too long')
  }
  const { statusCode = 0, headers } = response
  if (statusCode === 200 && isWebPage(text)) return { status: PORTAL_STATUS, headers, text: '' }
  // Completing an upload can fail after the status 200 has been sent.
  return { status: statusCode === 200 && text.includes('<Error>') ? 500 : statusCode, headers, text }
}

/** A transient error response. `pauseMs` is its Retry-After. */
class TransientResponseError extends Error {
  readonly pauseMs: number

  constructor(cause: DroverError, { headers }: S3Response) {
    super(cause.message, { cause })
    this.pauseMs = Math.min(MAX_RETRY_AFTER_MS, parseRetryAfter(headers['retry-after'], Date.now()) ?? 0)
  }
}

/**
 * Whether a response carries the object. An HTML response whose size differs from the object's comes from
 * something between the coordinator and the bucket, such as a proxy.
 */
const hasObject = ({ statusCode, headers }: IncomingMessage, bytes: number): boolean =>
  statusCode === 206 ||
  (statusCode === 200 &&
    (!/html/.test(headers['content-type'] ?? '') || Number(headers['content-length']) === bytes))

/** Yields an object from an offset. A server may ignore the range, or answer it with the status 200. */
async function* bodyFrom(response: IncomingMessage, offset: number): AsyncGenerator<Uint8Array> {
  let at = Number(/^bytes (\d+)/.exec(response.headers['content-range'] ?? '')?.[1] ?? 0)
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (at + chunk.length > offset) yield chunk.subarray(Math.max(0, offset - at))
    at += chunk.length
  }
}

const openRequest = async (
  connection: S3Connection,
  request: S3Request,
  bytes: number,
): Promise<IncomingMessage> => {
  const { credentials, proxies, ca, stallMs = 60_000, now = Date.now } = connection
  const { method, path, query = {}, body } = request
  const { base, prefix, region } = locateBucket(connection)
  const key = path === undefined ? '' : `/${(prefix + path).split('/').map(encode).join('/')}`
  const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`)
  const { url, headers } = await new AwsV4Signer({
    ...credentials,
    method,
    region,
    service: 's3',
    url: `${base}${key}${search.length === 0 ? '' : '?'}${search.join('&')}`,
    datetime: new Date(now()).toISOString().replaceAll(/[-:]|\.\d+/g, ''),
    headers: { ...request.headers, ...bodyHeadersOf(request) },
  }).sign()
  const limitMs = Math.min(2 ** 31 - 1, Math.ceil(10 * stallMs + bytes / MIN_BYTES_PER_MS))
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(limitMs)])
  return sendHttpRequest(url, {
    method,
    proxies,
    signal,
    timeoutMs: stallMs,
    headers: { ...Object.fromEntries(headers), 'user-agent': 'drover-coordinator' },
    ...(ca !== null && { ca }),
    ...(body && { body: body.send(signal) }),
  })
}

const bodyHeadersOf = ({ body, method }: S3Request): Readonly<Record<string, string>> =>
  body === undefined
    ? { 'x-amz-content-sha256': EMPTY_SHA256, ...(method === 'POST' && { 'content-length': '0' }) }
    : {
        'x-amz-content-sha256': body.sha256,
        'content-md5': body.md5.toString('base64'),
        'content-length': String(body.bytes),
      }

export const createS3Client = (connection: S3Connection): S3Client => {
  const { credentials, retryMs = 250, now = Date.now } = connection
  const { bucket, region, host, prefix } = locateBucket(connection)
  const secrets = Object.values(credentials)
  const errorOf: S3Client['errorOf'] = ({ method, path }, response) => {
    const action = path === undefined ? `list the bucket ${bucket}` : `${VERBS[method]} ${prefix}${path}`
    return s3ErrorOf(response, {
      host,
      bucket,
      region,
      secrets,
      action,
      isWrite: VERBS[method] === 'write',
      now: now(),
    })
  }
  /** Waits for the next attempt, or throws if there is none. */
  const backOff = async (failed: number, error: unknown, { signal }: S3Request): Promise<void> => {
    if (error instanceof DroverError) throw error
    const isResponse = error instanceof TransientResponseError
    // Error responses throw their own cause, because a server that fails for one object isn't down.
    const fail = (): never => {
      throw isResponse ? error.cause : connectionErrorOf(error, host)
    }
    if (failed >= ATTEMPTS) fail()
    const pauseMs = Math.max(isResponse ? error.pauseMs : 0, retryMs * 2 ** (failed - 1))
    await sleep(pauseMs, undefined, { signal }).catch(fail)
  }
  const attempt: S3Client['attempt'] = async (request) => {
    for (let count = 1; ; count += 1)
      try {
        const response = await readResponse(await openRequest(connection, request, request.body?.bytes ?? 0))
        if (count === ATTEMPTS || !isTransient(response)) return response
        await backOff(count, new TransientResponseError(errorOf(request, response), response), request)
      } catch (error) {
        await backOff(count, error, request)
      }
  }
  const openFrom = async (request: S3Request, offset: number, bytes: number): Promise<IncomingMessage> => {
    const headers = offset === 0 ? {} : { range: `bytes=${String(offset)}-` }
    const opened = await openRequest(connection, { ...request, headers }, bytes - offset)
    if (hasObject(opened, bytes)) return opened
    const response = await readResponse(opened)
    const cause = errorOf(request, response)
    throw isTransient(response) ? new TransientResponseError(cause, response) : cause
  }
  const download = async function* (request: S3Request, bytes: number): AsyncGenerator<Uint8Array> {
    for (let offset = 0, failures = 0; ;)
      try {
        for await (const chunk of bodyFrom(await openFrom(request, offset, bytes), offset)) {
          offset += chunk.length
          failures = 0
          yield chunk
        }
        return
      } catch (error) {
        failures += 1
        await backOff(failures, error, request)
      }
  }
  const call: S3Client['call'] = async (request) => {
    const response = await attempt(request)
    if (!isSuccess(response)) throw errorOf(request, response)
    return response
  }
  return { prefix, now, attempt, call, errorOf, download }
}

/** A listing, the root element of its responses, and the element that gives each parameter of the next page. */
export type S3Listing = {
  readonly request: S3Request
  readonly root: string
  readonly markers: Readonly<Record<string, string>>
}

/** Returns the text of all pages, or the error if the server doesn't offer or allow this listing. */
export const readPages = async (
  client: S3Client,
  { request, root, markers }: S3Listing,
): Promise<string | DroverError> => {
  const seen = new Set<string>()
  for (let all = '', from = {}; ;) {
    const response = await client.attempt({ ...request, query: { ...request.query, ...from } })
    const { text } = response
    if (!isSuccess(response) || !text.includes(`</${root}>`)) {
      const error = client.errorOf(request, response)
      if (all !== '' || isTransient(response)) throw error
      return error
    }
    all += text
    if (textOf(text, 'IsTruncated') !== 'true') return all
    const next = Object.entries(markers).map(([name, element]) => [name, textOf(text, element)] as const)
    if (seen.has(String(next))) throw unusable('the S3 server repeats a page of its listing')
    seen.add(String(next))
    from = Object.fromEntries(next.filter(([, value]) => value !== ''))
  }
}
