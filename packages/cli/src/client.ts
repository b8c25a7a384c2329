import { createHash, type X509Certificate } from 'node:crypto'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import type { Readable } from 'node:stream'
import {
  API_LEVEL,
  API_LEVEL_HEADER,
  ERRORS,
  type FileRoute,
  type JsonRoute,
  ProblemSchema,
  proxiesIn,
  type RouteAnswer,
  type RouteAsk,
  type RouteName,
  ROUTES,
  SHAPES,
  urlOf,
} from '@drover/protocol'
import { tunnelTo } from '@drover/protocol/node'
import { cleanLine } from './clean-text.ts'
import { CliError } from './cli-error.ts'
import { followPin } from './follow-pin.ts'
import { openSchema } from './open-schema.ts'
import type { Profile } from './profile.ts'

const LARGEST = 67_108_864
const TIMEOUT = 30_000

/** A file to upload as the request body. `size` is in bytes. */
export type FileBody = { readonly data: Readable; readonly size: number }

/**
 * The arguments after the route name. They are optional if the route needs no path parameters, query or body.
 */
export type Given<K extends RouteName> =
  { readonly query: object } extends RouteAsk<K> ? [] | [ask: RouteAsk<K>] : [ask: RouteAsk<K>]

/** A typed client for the coordinator's API. Routes are called by name. */
export type Client = {
  /** Calls a JSON route and validates the response against the route's schema. */
  readonly call: <K extends Exclude<JsonRoute, FileRoute>>(
    name: K,
    ...given: Given<K>
  ) => Promise<RouteAnswer<K>>
  readonly upload: <K extends FileRoute>(name: K, ask: RouteAsk<K>, file: FileBody) => Promise<RouteAnswer<K>>
  /** Opens a streaming response: a file or server-sent events. The caller must close it. */
  readonly open: <K extends Exclude<RouteName, JsonRoute>>(
    name: K,
    ...given: Given<K>
  ) => Promise<IncomingMessage>
}

/**
 * Callbacks that the client uses to sleep and to print that it is waiting. `onPinChange` saves the profile
 * after the coordinator's TLS key has changed.
 */
export type Patience = {
  readonly err: (text: string) => void
  readonly sleep: (ms: number) => Promise<void>
  readonly learned?: (profile: Profile) => void
}

/**
 * Creates a client that sends nothing until the server's key matches the pin in the profile. If it is rate
 * limited with a Retry-After of up to a minute, it waits and retries, except for file uploads.
 */
export const createClient = (given: Profile, patience: Patience): Client => {
  let profile = given
  const send = async (sent: Sent): Promise<IncomingMessage> => {
    const { socket, known } = await pinnedSocket(profile)
    if (known !== profile) patience.learned?.(known)
    profile = known
    return sendOn(socket, profile, sent)
  }
  return {
    call: async (name, ...ask) => {
      const sent = sentTo(name, ask)
      return judge(name, await inTurn(patience, async () => readAnswer(profile, await send(sent))))
    },
    upload: async (name, ask, file) =>
      judge(name, await readAnswer(profile, await send({ ...sentTo(name, [ask]), file }))),
    open: async (name, ...ask) => {
      const answer = await send(sentTo(name, ask))
      if (answer.statusCode !== 200) throw problem(await readAnswer(profile, answer))
      return answer
    },
  }
}

const sentTo = (name: RouteName, [ask = {}]: readonly RouteAsk<RouteName>[]): Sent => ({
  method: ROUTES[name].method,
  path: urlOf(name, ask),
  ...('body' in ask ? { payload: Buffer.from(JSON.stringify(ask.body)) } : {}),
})

/** A fully read HTTP response. `retryAfter` is in seconds, or null without that header. */
type Answer = { readonly status: number; readonly retryAfter: number | null; readonly text: string }

const readAnswer = async (profile: Profile, answer: IncomingMessage): Promise<Answer> => {
  const after = answer.headers['retry-after'] ?? ''
  return {
    status: answer.statusCode ?? 0,
    retryAfter: /^\d{1,6}$/.test(after) ? Number(after) : null,
    text: await readAll(profile, answer),
  }
}

const LONGEST_WAIT = 60
const TRIES = 4

/** Sends a request, and on HTTP 429 retries after the Retry-After delay, up to `MAX_ATTEMPTS` attempts. */
const inTurn = async ({ err, sleep }: Patience, ask: () => Promise<Answer>): Promise<Answer> => {
  for (let tries = 1; ; tries += 1) {
    const answer = await ask()
    const { status, retryAfter } = answer
    if (status !== 429 || retryAfter === null || retryAfter > LONGEST_WAIT || tries === TRIES) return answer
    err(
      `waiting ${String(retryAfter)} s: ${cleanLine(problem(answer).message.replace(/ \(request\.rate\)$/, ''))}\n`,
    )
    await sleep(retryAfter * 1000)
  }
}

type Sent = {
  readonly method: string
  readonly path: string
  readonly payload?: Buffer
  readonly file?: FileBody
}

const sendOn = (socket: TLSSocket, profile: Profile, sent: Sent): Promise<IncomingMessage> => {
  const type =
    sent.file === undefined
      ? sent.payload === undefined
        ? {}
        : { 'content-type': 'application/json' }
      : { 'content-type': 'application/octet-stream' }
  const size = sent.file?.size ?? sent.payload?.length ?? 0
  const headers = {
    host: new URL(profile.url).host,
    authorization: `Bearer ${profile.token}`,
    connection: 'close',
    [API_LEVEL_HEADER]: String(API_LEVEL),
    ...type,
    ...(sent.method === 'GET' ? {} : { 'content-length': size }),
  }
  return new Promise((resolve, reject) => {
    const request = httpRequest({
      method: sent.method,
      path: sent.path,
      headers,
      createConnection: () => socket,
    })
    request.on('response', resolve)
    request.on('error', (error) => reject(unreachable(profile, error)))
    if (sent.file === undefined) request.end(sent.payload)
    else {
      sent.file.data.on('error', (error) => request.destroy(error))
      sent.file.data.pipe(request)
    }
  })
}

/** Opens a tunnel through the proxy set in the environment. Returns null if no proxy applies. */
const tunnel = async (profile: Profile, url: URL): Promise<Socket | null> => {
  try {
    return await tunnelTo(url, proxiesIn(process.env), AbortSignal.timeout(TIMEOUT))
  } catch (error) {
    throw new CliError(
      1,
      `can't reach the coordinator at ${profile.url}: ${error instanceof Error ? error.message : String(error)}`,
      { remedy: `If this machine reaches it without a proxy, run: export NO_PROXY=${url.hostname}` },
    )
  }
}

/**
 * A verified connection to the coordinator, and the profile to use from now on (its pin may have changed).
 */
type Pinned = { readonly socket: TLSSocket; readonly known: Profile }

const pinnedSocket = async (profile: Profile): Promise<Pinned> => {
  const socket = await connected(profile)
  const found = pinOf(socket.getPeerX509Certificate())
  const known = found === profile.pin ? profile : await followPin(profile, found)
  if (known !== null) return { socket, known }
  socket.destroy()
  throw new CliError(
    1,
    `the server at ${profile.url} isn't the coordinator in your profile: its key has pin ${found}`,
    {
      remedy:
        'Either something else is answering at this address, or the coordinator was set up again: compare the pin, then run `drover init` again.',
    },
  )
}

/** Opens a TLS connection without verifying the peer or sending any data. */
const connected = async (profile: Profile): Promise<TLSSocket> => {
  const url = new URL(profile.url)
  const through = await tunnel(profile, url)
  return new Promise((resolve, reject) => {
    const host = url.hostname.replaceAll(/[[\]]/g, '')
    const socket = connect({
      ...(through === null
        ? { host, port: Number(url.port === '' ? '443' : url.port) }
        : { socket: through }),
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      timeout: TIMEOUT,
    })
    socket.once('secureConnect', () => {
      socket.setTimeout(0)
      resolve(socket)
    })
    socket.once('timeout', () => socket.destroy(new Error('no answer within 30 s')))
    socket.once('error', (error: Error) => reject(unreachable(profile, error)))
  })
}

const pinOf = (certificate: X509Certificate | undefined): string =>
  certificate === undefined
    ? ''
    : `sha256//${createHash('sha256')
        .update(certificate.publicKey.export({ type: 'spki', format: 'der' }))
        .digest('base64')}`

const unreachable = (profile: Profile, error: Error): CliError =>
  new CliError(1, `can't reach the coordinator at ${profile.url}: ${error.message}`, {
    remedy:
      'Check that drover-coordinator.service is running there and that this machine can reach its port.',
  })

const readAll = async (profile: Profile, answer: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = []
  let size = 0
  const drip = setTimeout(() => answer.destroy(new Error('the answer took longer than 30 s')), TIMEOUT)
  try {
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > LARGEST) throw new CliError(1, "the coordinator's answer is larger than 64 MiB")
      chunks.push(chunk)
    }
    return Buffer.concat(chunks).toString('utf8')
  } catch (error) {
    throw error instanceof CliError ? error : unreachable(profile, error as Error)
  } finally {
    clearTimeout(drip)
  }
}

const judge = <K extends JsonRoute>(name: K, answer: Answer): RouteAnswer<K> => {
  if (answer.status < 200 || answer.status > 299) throw problem(answer)
  const parsed = openSchema<unknown>(SHAPES[name].answer).safeParse(parse(answer.text))
  if (!parsed.success)
    throw new CliError(
      1,
      `the coordinator's answer to ${ROUTES[name].method} ${ROUTES[name].path} doesn't have the expected form`,
      {
        remedy: 'The drover command and the coordinator may have different versions: upgrade the older one.',
      },
    )
  return parsed.data as RouteAnswer<K>
}

/** Error codes that need a decision from the user. They result in exit code 3. */
const REFUSED = new Set([
  'forecast.fatal',
  'forecast.stale',
  'forecast.hash',
  'auth.forbidden',
  'host.in-cluster',
  'host.clone',
  'resource.conflict',
  'run.not-open',
])

const problem = ({ status, retryAfter, text }: Answer): CliError => {
  const parsed = openSchema(ProblemSchema).safeParse(parse(text))
  if (!parsed.success)
    return new CliError(
      1,
      `the coordinator answered ${String(status)} with something that didn't come from Drover`,
      {
        remedy: 'Check that the URL in your profile is that of a Drover coordinator.',
      },
    )
  const { code, message, remedy, faults } = parsed.data
  const next = retryAfter === null ? remedy : `Try again in ${inWords(retryAfter)}.`
  return new CliError(REFUSED.has(code) ? 3 : 1, `${message} (${code})`, {
    remedy: next === '' && Object.hasOwn(ERRORS, code) ? ERRORS[code].remedy : next,
    faults,
  })
}

const inWords = (seconds: number): string =>
  seconds < 120 ? `${String(seconds)} s` : `${String(Math.ceil(seconds / 60))} min`

const parse = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
