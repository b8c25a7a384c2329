import type { X509Certificate } from 'node:crypto'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import type { Readable } from 'node:stream'
import {
  API_LEVEL,
  API_LEVEL_HEADER,
  ERRORS,
  type FileUploadRoute,
  type JsonRoute,
  ProblemSchema,
  proxySettingsFromEnv,
  type RouteResponse,
  type RouteInput,
  type RouteName,
  ROUTES,
  routeUrl,
} from '@drover/protocol'
import { tunnelIfProxied, certificatePin } from '@drover/protocol/node'
import { sanitizeLine } from '../sanitize-text.ts'
import { CliError, errorMessageOf } from '../cli-error.ts'
import { verifyNewPin } from './verify-new-pin.ts'
import { toLenientSchema } from './lenient-schema.ts'
import type { Profile } from './profile.ts'
import { tryParseJson } from './parse-pasted-json.ts'

const MAX_RESPONSE_BYTES = 67_108_864
const TIMEOUT_MS = 30_000

/** A file to upload as the request body. `size` is in bytes. */
export type FileBody = { readonly data: Readable; readonly size: number }

/** The arguments after the route name. They are optional if the route needs no path parameters, query or body. */
export type RouteArgs<K extends RouteName> =
  { readonly query: object } extends RouteInput<K> ? [] | [ask: RouteInput<K>] : [ask: RouteInput<K>]

/** A typed client for the coordinator's API. Routes are called by name. */
export type Client = {
  /** Calls a JSON route and validates the response against the route's schema. */
  readonly call: <K extends Exclude<JsonRoute, FileUploadRoute>>(
    name: K,
    ...given: RouteArgs<K>
  ) => Promise<RouteResponse<K>>
  readonly upload: <K extends FileUploadRoute>(
    name: K,
    ask: RouteInput<K>,
    file: FileBody,
  ) => Promise<RouteResponse<K>>
  /** Opens a streaming response: a file or server-sent events. The caller must close it. */
  readonly open: <K extends Exclude<RouteName, JsonRoute>>(
    name: K,
    ...given: RouteArgs<K>
  ) => Promise<IncomingMessage>
}

/**
 * Client callbacks: `sleep` waits before a retry, `err` prints a notice about the wait, and `onPinChange`
 * saves the profile after the coordinator's TLS key has changed.
 */
export type ClientHooks = {
  readonly err: (text: string) => void
  readonly sleep: (ms: number) => Promise<void>
  readonly onPinChange?: (profile: Profile) => void
}

/**
 * Creates a client that sends nothing until the server's key matches the pin in the profile. If it is rate
 * limited with a Retry-After of up to a minute, it waits and retries, except for file uploads.
 */
export const createClient = (given: Profile, hooks: ClientHooks): Client => {
  let profile = given
  const send = async (outgoing: OutgoingRequest): Promise<IncomingMessage> => {
    const { socket, currentProfile } = await connectPinned(profile)
    if (currentProfile !== profile) hooks.onPinChange?.(currentProfile)
    profile = currentProfile
    return sendOn(socket, profile, outgoing)
  }
  return {
    call: async (name, ...ask) => {
      const outgoing = buildRequest(name, ask)
      return parseResponse(
        name,
        await withRateLimitRetry(hooks, async () => readResponse(profile, await send(outgoing))),
      )
    },
    upload: async (name, ask, file) =>
      parseResponse(name, await readResponse(profile, await send({ ...buildRequest(name, [ask]), file }))),
    open: async (name, ...ask) => {
      const response = await send(buildRequest(name, ask))
      if (response.statusCode !== 200) throw toCliError(await readResponse(profile, response))
      return response
    },
  }
}

const buildRequest = (name: RouteName, [ask = {}]: readonly RouteInput<RouteName>[]): OutgoingRequest => ({
  method: ROUTES[name].method,
  path: routeUrl(name, ask),
  ...('body' in ask ? { payload: Buffer.from(JSON.stringify(ask.body)) } : {}),
})

/** A fully read HTTP response. `retryAfter` is in seconds, or null without that header. */
type RawResponse = { readonly status: number; readonly retryAfter: number | null; readonly text: string }

const readResponse = async (profile: Profile, response: IncomingMessage): Promise<RawResponse> => {
  const after = response.headers['retry-after'] ?? ''
  return {
    status: response.statusCode ?? 0,
    retryAfter: /^\d{1,6}$/.test(after) ? Number(after) : null,
    text: await readBody(profile, response),
  }
}

const MAX_RETRY_AFTER_S = 60
const MAX_ATTEMPTS = 4

/** Sends a request, and on HTTP 429 retries after the Retry-After delay, up to `MAX_ATTEMPTS` attempts. */
const withRateLimitRetry = async (
  { err, sleep }: ClientHooks,
  ask: () => Promise<RawResponse>,
): Promise<RawResponse> => {
  for (let tries = 1; ; tries += 1) {
    const response = await ask()
    const { status, retryAfter } = response
    if (status !== 429 || retryAfter === null || retryAfter > MAX_RETRY_AFTER_S || tries === MAX_ATTEMPTS)
      return response
    err(
      `waiting ${String(retryAfter)} s: ${sanitizeLine(toCliError(response).message.replace(/ \(request\.rate\)$/, ''))}\n`,
    )
    await sleep(retryAfter * 1000)
  }
}

type OutgoingRequest = {
  readonly method: string
  readonly path: string
  readonly payload?: Buffer
  readonly file?: FileBody
}

const sendOn = (socket: TLSSocket, profile: Profile, outgoing: OutgoingRequest): Promise<IncomingMessage> => {
  const type =
    outgoing.file === undefined
      ? outgoing.payload === undefined
        ? {}
        : { 'content-type': 'application/json' }
      : { 'content-type': 'application/octet-stream' }
  const size = outgoing.file?.size ?? outgoing.payload?.length ?? 0
  const headers = {
    host: new URL(profile.url).host,
    authorization: `Bearer ${profile.token}`,
    connection: 'close',
    [API_LEVEL_HEADER]: String(API_LEVEL),
    ...type,
    ...(outgoing.method === 'GET' ? {} : { 'content-length': size }),
  }
  return new Promise((resolve, reject) => {
    const request = httpRequest({
      method: outgoing.method,
      path: outgoing.path,
      headers,
      createConnection: () => socket,
    })
    request.on('response', resolve)
    request.on('error', (error) => reject(unreachableError(profile, error)))
    if (outgoing.file === undefined) request.end(outgoing.payload)
    else {
      outgoing.file.data.on('error', (error) => request.destroy(error))
      outgoing.file.data.pipe(request)
    }
  })
}

/** Opens a tunnel through the proxy set in the environment. Returns null if no proxy applies. */
const openProxyTunnel = async (profile: Profile, url: URL): Promise<Socket | null> => {
  try {
    return await tunnelIfProxied(url, proxySettingsFromEnv(process.env), AbortSignal.timeout(TIMEOUT_MS))
  } catch (error) {
    throw new CliError(1, `can't reach the coordinator at ${profile.url}: ${errorMessageOf(error)}`, {
      remedy: `If this machine reaches it without a proxy, run: export NO_PROXY=${url.hostname}`,
    })
  }
}

/** A verified connection to the coordinator, and the profile to use from now on (its pin may have changed). */
type PinnedConnection = { readonly socket: TLSSocket; readonly currentProfile: Profile }

const connectPinned = async (profile: Profile): Promise<PinnedConnection> => {
  const socket = await connectTls(profile)
  const found = pinOf(socket.getPeerX509Certificate())
  const currentProfile = found === profile.pin ? profile : await verifyNewPin(profile, found)
  if (currentProfile !== null) return { socket, currentProfile }
  socket.destroy()
  throw new CliError(
    1,
    `the server at ${profile.url} isn't the coordinator in your profile: its key has pin ${found}`,
    {
      remedy:
        'Either something else is answering at this address, or the coordinator was set up again: compare the pin, then log in again with `drover login`.',
    },
  )
}

/** Opens a TLS connection without verifying the peer or sending any data. */
const connectTls = async (profile: Profile): Promise<TLSSocket> => {
  const url = new URL(profile.url)
  const through = await openProxyTunnel(profile, url)
  return new Promise((resolve, reject) => {
    const host = url.hostname.replaceAll(/[[\]]/g, '')
    const socket = connect({
      ...(through === null
        ? { host, port: Number(url.port === '' ? '443' : url.port) }
        : { socket: through }),
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      timeout: TIMEOUT_MS,
    })
    socket.once('secureConnect', () => {
      socket.setTimeout(0)
      resolve(socket)
    })
    socket.once('timeout', () => socket.destroy(new Error('no response within 30 s')))
    socket.once('error', (error: Error) => reject(unreachableError(profile, error)))
  })
}

const pinOf = (certificate: X509Certificate | undefined): string =>
  certificate === undefined ? '' : certificatePin(certificate)

const unreachableError = (profile: Profile, error: Error): CliError =>
  new CliError(1, `can't reach the coordinator at ${profile.url}: ${error.message}`, {
    remedy:
      'Check that drover-coordinator.service is running there and that this machine can reach its port.',
  })

const readBody = async (profile: Profile, response: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = []
  let size = 0
  const deadline = setTimeout(
    () => response.destroy(new Error('the response took longer than 30 s')),
    TIMEOUT_MS,
  )
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > MAX_RESPONSE_BYTES) throw new CliError(1, "the coordinator's response is larger than 64 MiB")
      chunks.push(chunk)
    }
    return Buffer.concat(chunks).toString('utf8')
  } catch (error) {
    throw error instanceof CliError ? error : unreachableError(profile, error as Error)
  } finally {
    clearTimeout(deadline)
  }
}

const parseResponse = <K extends JsonRoute>(name: K, response: RawResponse): RouteResponse<K> => {
  if (response.status < 200 || response.status > 299) throw toCliError(response)
  const parsed = toLenientSchema<unknown>(ROUTES[name].response).safeParse(tryParseJson(response.text))
  if (!parsed.success)
    throw new CliError(
      1,
      `the coordinator's response to ${ROUTES[name].method} ${ROUTES[name].path} doesn't have the expected form`,
      {
        remedy: 'The drover command and the coordinator may have different versions: upgrade the older one.',
      },
    )
  return parsed.data as RouteResponse<K>
}

/**
 * Error codes with which the coordinator refuses a request until the user decides something. They result in
 * exit code 3.
 */
const REFUSAL_CODES = new Set([
  'forecast.fatal',
  'forecast.stale',
  'forecast.hash',
  'auth.forbidden',
  'host.in-cluster',
  'host.clone',
  'resource.conflict',
  'run.not-open',
])

const toCliError = ({ status, retryAfter, text }: RawResponse): CliError => {
  const parsed = toLenientSchema(ProblemSchema).safeParse(tryParseJson(text))
  if (!parsed.success)
    return new CliError(
      1,
      `the coordinator answered ${String(status)} with something that didn't come from Drover`,
      {
        remedy: 'Check that the URL in your profile is that of a Drover coordinator.',
      },
    )
  const { code, message, remedy, faults } = parsed.data
  const next = retryAfter === null ? remedy : `Try again in ${formatSeconds(retryAfter)}.`
  return new CliError(REFUSAL_CODES.has(code) ? 3 : 1, `${message} (${code})`, {
    remedy: next === '' && Object.hasOwn(ERRORS, code) ? ERRORS[code].remedy : next,
    faults,
    code,
  })
}

/** Rounds up, so that the user doesn't retry too early. */
const formatSeconds = (seconds: number): string =>
  seconds < 120 ? `${String(seconds)} s` : `${String(Math.ceil(seconds / 60))} min`
