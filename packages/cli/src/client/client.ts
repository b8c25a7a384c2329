import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import type { Readable } from 'node:stream'
import {
  API_LEVEL,
  API_LEVEL_HEADER,
  ERRORS,
  type FileUploadRoute,
  NEXT_CURSOR_HEADER,
  type Problem,
  ProblemSchema,
  type RouteName,
  ROUTES,
  routeUrl,
  tryParseJson,
} from '@drover/protocol'
import type { RelaySocket } from '@drover/protocol/relay'
import type { RelayTarget } from '@drover/protocol/wire'
import type { JsonRoute, RouteResponse, RouteInput } from '@drover/protocol/routes'
import { sanitizeLine } from '../sanitize-text.ts'
import { CliError, UnsupportedRequestError, OutageError } from '../cli-error.ts'
import { unreachableError } from './connect.ts'
import { createFailover, type Exchange, type Failover, type FailoverHooks } from './failover.ts'
import { toLenientSchema } from './lenient-schema.ts'
import type { Profile } from './profile.ts'
import { withVersionCheck } from './check-version.ts'

const MAX_RESPONSE_BYTES = 67_108_864
const IDLE_TIMEOUT_MS = 30_000

/** A file to upload as the request body. `size` is in bytes. */
export type FileBody = { readonly data: Readable; readonly size: number }

/** The arguments after the route name. They are optional if the route needs no path parameters, query or body. */
export type RouteArgs<K extends RouteName> =
  { readonly query: object } extends RouteInput<K> ? [] | [input: RouteInput<K>] : [input: RouteInput<K>]

/** A typed client for the coordinator's API. Routes are called by name. */
export type Client = {
  /** Calls a JSON route and validates the response against the route's schema. It reads all pages of a list. */
  readonly call: <K extends Exclude<JsonRoute, FileUploadRoute>>(
    name: K,
    ...given: RouteArgs<K>
  ) => Promise<RouteResponse<K>>
  readonly upload: <K extends FileUploadRoute>(
    name: K,
    input: RouteInput<K>,
    file: FileBody,
  ) => Promise<RouteResponse<K>>
  /** Opens a streaming response: a file or server-sent events. The caller must close it. */
  readonly open: <K extends Exclude<RouteName, JsonRoute>>(
    name: K,
    ...given: RouteArgs<K>
  ) => Promise<IncomingMessage>
  /** Opens a stream to a host through the coordinator. The caller must bridge or close it. */
  readonly relay: (host: string, target: RelayTarget) => Promise<RelaySocket>
}

/**
 * Creates a client that sends nothing until the server's key matches the pin in the profile. If it is rate
 * limited with a Retry-After of up to a minute, it waits and retries, except for file uploads.
 */
export const createClient = (given: Profile, hooks: FailoverHooks): Client => {
  const coordinators = createFailover(given, hooks)
  const exchange = <T>(outgoing: OutgoingRequest, read: Exchange<T>['read']): Promise<T> =>
    coordinators.exchange({
      repeats: outgoing.method === 'GET' ? 'always' : outgoing.file === undefined ? 'if-unread' : 'never',
      send: (socket, profile) => sendOn(socket, { profile, idle: hooks.idle }, outgoing),
      read,
    })
  const call = async <K extends JsonRoute>(
    name: K,
    input: RouteInput<RouteName>,
  ): Promise<RouteResponse<K>> => {
    const response = await withRateLimitRetry(hooks, () =>
      exchange(buildRequest(name, [input]), readResponse),
    )
    const page = parseResponse(name, response)
    const { cursor } = response
    if (cursor === undefined) return page
    const rest = await call(name, { ...input, query: { ...(input as { query?: object }).query, cursor } })
    return [page, rest].flat() as RouteResponse<K>
  }
  const readVersion = async (): Promise<string> => (await call('health.read', {})).version
  return {
    call: (name, ...[input = {}]) => withVersionCheck(name, readVersion, () => call(name, input)),
    upload: async (name, input, file) => {
      // The file's stream can be read only once, so a health request finds the active coordinator first.
      if (coordinators.hasStandbys()) await exchange(buildRequest('health.read', []), readResponse)
      return parseResponse(name, await exchange({ ...buildRequest(name, [input]), file }, readResponse))
    },
    open: (name, ...input) =>
      exchange(buildRequest(name, input), async (profile, response) =>
        response.statusCode === 200 ? response : toCliError(await readResponse(profile, response)),
      ).then((opened) => (opened instanceof CliError ? Promise.reject(opened) : opened)),
    relay: async (name, target) =>
      attachTicket(coordinators, (await call(`relay.${target}`, { params: { name } })).ticket),
  }
}

const attachTicket = async (coordinators: Failover, ticket: string): Promise<RelaySocket> => {
  // Loaded on demand, so that other commands start without the WebSocket library.
  const { attachToRelay } = await import('@drover/protocol/relay')
  let attached: RelaySocket | null = null
  return coordinators.exchange({
    repeats: 'never',
    send: async (socket, profile) => {
      const { response, ws } = await attachToRelay(socket, { url: profile.url, ticket }).catch(
        (error: Error) => {
          throw unreachableError(profile, error)
        },
      )
      attached = ws
      return response
    },
    read: async (_profile, response) => {
      if (attached !== null) return attached
      response.destroy()
      throw new CliError(
        1,
        `the relay refused the stream's ticket with status ${String(response.statusCode)}`,
        {
          remedy: 'Run the command again. A proxy in front of the coordinator has to pass TLS through.',
        },
      )
    },
  })
}

const buildRequest = (name: RouteName, [input = {}]: readonly RouteInput<RouteName>[]): OutgoingRequest => ({
  method: ROUTES[name].method,
  path: routeUrl(name, input),
  ...('body' in input ? { payload: Buffer.from(JSON.stringify(input.body)) } : {}),
})

/** A fully read HTTP response. `retryAfter` is in seconds, or null without that header. */
type RawResponse = {
  readonly status: number
  readonly retryAfter: number | null
  readonly cursor: string | undefined
  readonly text: string
}

const readResponse = async (profile: Profile, response: IncomingMessage): Promise<RawResponse> => {
  const after = response.headers['retry-after'] ?? ''
  return {
    status: response.statusCode ?? 0,
    retryAfter: /^\d{1,6}$/.test(after) ? Number(after) : null,
    cursor: response.headersDistinct[NEXT_CURSOR_HEADER]?.[0],
    text: await readBody(profile, response),
  }
}

const MAX_RETRY_AFTER_S = 60
const MAX_ATTEMPTS = 4

/** Sends a request, and on HTTP 429 retries after the Retry-After delay, up to `MAX_ATTEMPTS` attempts. */
const withRateLimitRetry = async (
  { err, sleep }: FailoverHooks,
  send: () => Promise<RawResponse>,
): Promise<RawResponse> => {
  for (let tries = 1; ; tries += 1) {
    const response = await send()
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

const sendOn = (
  socket: TLSSocket,
  { profile, idle }: { readonly profile: Profile; readonly idle: FailoverHooks['idle'] },
  outgoing: OutgoingRequest,
): Promise<IncomingMessage> => {
  // Node emits this after a complete response, if both sides keep the connection.
  socket.once('free', () => idle?.keep(socket, profile))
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
    connection: idle !== undefined && outgoing.method === 'GET' ? 'keep-alive' : 'close',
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

const readBody = async (profile: Profile, response: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = []
  let size = 0
  const idle = setTimeout(() => response.destroy(new Error('no data for 30 s')), IDLE_TIMEOUT_MS)
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      idle.refresh()
      size += chunk.length
      if (size > MAX_RESPONSE_BYTES) throw new CliError(1, "the coordinator's response is larger than 64 MiB")
      chunks.push(chunk)
    }
    return Buffer.concat(chunks).toString('utf8')
  } catch (error) {
    throw error instanceof CliError ? error : unreachableError(profile, error as Error)
  } finally {
    clearTimeout(idle)
  }
}

const parseResponse = <K extends JsonRoute>(name: K, response: RawResponse): RouteResponse<K> => {
  if (response.status < 200 || response.status > 299) throw toCliError(response)
  // A command parses few responses, so compiling their parsers would cost more than it saves.
  const parsed = toLenientSchema<unknown>(ROUTES[name].response).safeParse(tryParseJson(response.text), {
    jitless: true,
  })
  if (!parsed.success)
    throw new UnsupportedRequestError(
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
  'spec.stale',
])

/** The errors of a coordinator that is stopping or busy, or has lost its database. */
const OUTAGE_CODES = new Set(['coordinator.standby', 'internal', 'request.rate', 'storage.full'])

const errorClassOf = ({ code, message }: Problem): typeof CliError => {
  if (OUTAGE_CODES.has(code)) return OutageError
  // A missing route has the same code as a missing resource.
  return code === 'request.invalid' || code === 'request.method' || message === 'there is no such route'
    ? UnsupportedRequestError
    : CliError
}

const toCliError = ({ status, retryAfter, text }: RawResponse): CliError => {
  const parsed = toLenientSchema(ProblemSchema).safeParse(tryParseJson(text))
  if (!parsed.success)
    // A load balancer answers like this while no coordinator is behind it.
    return new (status >= 500 ? OutageError : CliError)(
      1,
      `the coordinator answered ${String(status)} with something that didn't come from Drover`,
      {
        remedy: 'Check that the URL in your profile is that of a Drover coordinator.',
      },
    )
  const { code, message, remedy, faults, subject } = parsed.data
  const next = retryAfter === null ? remedy : `Try again in ${formatSeconds(retryAfter)}.`
  return new (errorClassOf(parsed.data))(REFUSAL_CODES.has(code) ? 3 : 1, `${message} (${code})`, {
    remedy: next === '' && Object.hasOwn(ERRORS, code) ? ERRORS[code].remedy : next,
    faults,
    code,
    subject,
  })
}

/** Rounds up, so that the user doesn't retry too early. */
const formatSeconds = (seconds: number): string =>
  seconds < 120 ? `${String(seconds)} s` : `${String(Math.ceil(seconds / 60))} min`
