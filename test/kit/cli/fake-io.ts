import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { type ApiTokenResponse, type RouteName, ROUTES, routeUrl } from '@drover/protocol'
import type { JsonRoute, RouteResponse, RouteInput } from '@drover/protocol/routes'
import type { Client } from '../../../packages/cli/src/client/client.ts'
import { CliError } from '../../../packages/cli/src/cli-error.ts'
import type { Io } from '../../../packages/cli/src/io.ts'

/**
 * An `Io` that captures output, serves API responses from a table and never prompts. `sent` lists the
 * requests that the command made.
 */
export type FakeIo = Io & {
  readonly said: { out: string; err: string }
  readonly sent: string[]
  readonly bodies: unknown[]
}

/**
 * `answers` maps "METHOD path" to a response, a function that returns one, a sequence of responses (the last
 * repeats), or an error to throw.
 */
export type FakeIoOptions = {
  readonly answers?: Readonly<Record<string, unknown>>
  /** The bodies of streaming responses, keyed by path. */
  readonly streams?: Readonly<Record<string, Uint8Array>>
  readonly isTerminal?: boolean
  readonly columns?: number
  readonly rows?: number
  readonly typed?: string | null
  readonly input?: string
  /** The result of dialling a port. By default every port is open. */
  readonly dial?: Io['dial']
}

/** The fake clock's start time. The clock only advances when a command sleeps. */
export const FAKE_CLOCK_START = 1_780_000_000_000

/** The default permissions of the fake profile's token. */
export const FAKE_ADMIN_TOKEN = {
  id: 'a'.repeat(10),
  name: 'admin',
  role: 'admin',
  cluster: null,
  createdBy: null,
  createdAt: FAKE_CLOCK_START,
  expiresAt: FAKE_CLOCK_START + 365 * 86_400_000,
  revokedAt: null,
} satisfies ApiTokenResponse

/** Default responses that most tests don't care about: the caller's identity, empty reports, and no overview. */
const defaultResponse = (line: string): unknown => {
  const [, name] = /\/([^/]+)\/(?:checks|conditions)$/.exec(line) ?? []
  if (line === 'GET /api/v1/access/own') return FAKE_ADMIN_TOKEN
  if (/^GET \/api\/v1\/(?:findings|forecasts|coordinators)$/.test(line)) return []
  if (line.endsWith('/checks'))
    return { host: name, role: 'server', cluster: null, started: false, seenAt: null, checks: [] }
  if (line.endsWith('/conditions')) return { cluster: name, healthy: true, conditions: [], hosts: [] }
  if (line.endsWith('/readiness')) return { obstacle: null }
  return line.endsWith('/live') ? new CliError(1, 'this test has no overview') : undefined
}

/** Without an answer of their own, these get the complete list, which the CLI filters too. */
const FILTERED_LIST = /^GET \/api\/v1\/(?:hosts|clusters|live|snapshots)\?/

export const createFakeIo = (options: FakeIoOptions = {}): FakeIo => {
  const message = { out: '', err: '' }
  const sent: string[] = []
  const bodies: unknown[] = []
  const callCounts = new Map<string, number>()
  const clock = { now: FAKE_CLOCK_START }
  const responseFor = (line: string): unknown => {
    const configured = options.answers?.[line] ?? defaultResponse(line)
    if (configured === undefined && FILTERED_LIST.test(line)) return responseFor(line.replace(/\?.*/, ''))
    if (configured === undefined) throw new Error(`the test has no answer to ${line}`)
    if (!(configured instanceof Sequence)) return configured
    const count = callCounts.get(line) ?? 0
    callCounts.set(line, count + 1)
    return configured.items[Math.min(count, configured.items.length - 1)]
  }
  const respond = async <K extends JsonRoute>(
    name: K,
    [ask = {}]: readonly RouteInput<RouteName>[],
  ): Promise<RouteResponse<K>> => {
    const line = `${ROUTES[name].method} ${routeUrl(name, ask)}`
    sent.push(line)
    bodies.push('body' in ask ? ask.body : undefined)
    const configured = responseFor(line)
    const answer: unknown =
      typeof configured === 'function' ? await (configured as () => unknown)() : configured
    if (answer instanceof Error) throw answer
    return ROUTES[name].response.parse(answer) as RouteResponse<K>
  }
  const client: Client = {
    call: async (name, ...given) => respond(name, given),
    upload: async (name, ask, { data }) => {
      // An unread stream would open its file after the test has deleted it, and fail another test.
      await finished(data.resume())
      return respond(name, [ask])
    },
    open: (name, ...[ask]) => {
      const bytes = options.streams?.[routeUrl<RouteName>(name, ask ?? {})]
      return bytes === undefined
        ? Promise.reject(new Error('no such stream here'))
        : Promise.resolve(Readable.from([bytes]) as IncomingMessage)
    },
  }
  return {
    said: message,
    sent,
    bodies,
    out: (text) => void (message.out += text),
    err: (text) => void (message.err += text),
    isTerminal: options.isTerminal ?? false,
    columns: options.columns ?? 0,
    rows: options.rows ?? 0,
    now: () => clock.now,
    profile: () => ({ version: 1, url: 'https://10.0.0.1:8443', pin: '', key: 'drvk1_', token: 'drvp1_' }),
    client: () => client,
    ask: () => Promise.resolve(options.typed ?? null),
    readInput: () => Promise.resolve(options.input ?? ''),
    readSecret: () => Promise.resolve(Buffer.from(options.input ?? '')),
    dial: options.dial ?? (() => Promise.resolve({ outcome: 'open', connectUs: 100 })),
    sleep: (ms) => {
      clock.now += ms
      return Promise.resolve()
    },
  }
}

class Sequence {
  readonly items: readonly unknown[]
  constructor(items: readonly unknown[]) {
    this.items = items
  }
}

/** Returns each response in turn on successive calls, and then repeats the last. */
export const responsesInSequence = (...items: readonly unknown[]): unknown => new Sequence(items)
