import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { Server } from 'node:net'
import { ERRORS, type Problem, ROUTES } from '@drover/protocol'
import { COORDINATORS_HEADER, STANDBY_HEADER } from '@drover/protocol/wire'
import { type KnownCoordinator, urlsOf } from '../../fleet/leadership/coordinators.ts'
import type { CoordinatorKeys, Settings } from '../../system/data-dir.ts'

export type StandbyStatus = {
  readonly version: string
  phase: 'starting' | 'standby' | 'no-database' | 'taking-over'
  coordinators: readonly KnownCoordinator[]
}

type TlsKeys = Pick<CoordinatorKeys, 'tlsKey' | 'tlsCertificate'>

export type StandbyListener = { readonly useKeys: (keys: TlsKeys) => void; readonly close: () => void }

const MAX_BODY_BYTES = 4_194_304
const TIMEOUT_MS = 10_000
const MAX_CONNECTIONS = 1_024

const describe = ({ phase }: StandbyStatus, active: string | null): string => {
  if (phase === 'no-database') return "this coordinator can't reach PostgreSQL, and is waiting for it"
  if (phase !== 'standby') return `this coordinator is ${phase === 'starting' ? 'starting' : 'taking over'}`
  return `this coordinator is a standby${active === null ? '' : `; the active one is at ${active}`}`
}

/**
 * Chooses the status with which a standby refuses a step's request. 503 makes a download wait, so it is used
 * only if this coordinator is about to serve the file. 421 makes the step try its next address.
 */
const refusalOfStep = (
  { phase }: StandbyStatus,
  { url = '' }: IncomingMessage,
  headers: Readonly<Record<string, string>>,
): [number, Record<string, string>] =>
  phase === 'taking-over' && url.startsWith('/artifacts/')
    ? [503, { ...headers, 'retry-after': '1' }]
    : [421, headers]

const respond = (status: StandbyStatus, request: IncomingMessage, response: ServerResponse): void => {
  const { phase, version, coordinators } = status
  const active =
    phase === 'standby' ? (coordinators.find(({ state }) => state === 'active')?.urls[0] ?? null) : null
  const message = describe(status, active)
  const headers = {
    connection: 'close',
    [STANDBY_HEADER]: phase,
    [COORDINATORS_HEADER]: urlsOf(coordinators).join(' '),
  }
  if (request.headers['user-agent'] === 'drover-agent')
    return void response
      .writeHead(...refusalOfStep(status, request, { ...headers, 'content-type': 'text/plain' }))
      .end(`${message}\n`)
  const code = 'coordinator.standby'
  const problem: Problem = { code, message, remedy: ERRORS[code].remedy, requestId: randomUUID(), faults: [] }
  const health = { status: 'standby', version, database: phase === 'no-database' ? 'failed' : 'ok', active }
  const isHealthCheck = request.url?.split('?')[0] === ROUTES['health.read'].path
  response
    .writeHead(503, 'Standby Coordinator', {
      ...headers,
      'content-type': 'application/json',
      'retry-after': '1',
    })
    .end(`${JSON.stringify(isHealthCheck ? { ...health, ...problem } : problem)}\n`)
}

const tlsOptionsOf = ({ tlsKey: key, tlsCertificate: cert }: TlsKeys) =>
  ({ key, cert, minVersion: 'TLSv1.3' }) as const

/** Answers every request with 503, on the port on which this coordinator serves once it is active. */
export const listenAsStandby = async (
  listen: Settings['listen'],
  keys: TlsKeys,
  status: StandbyStatus,
): Promise<StandbyListener> => {
  const server = createServer(
    { ...tlsOptionsOf(keys), handshakeTimeout: TIMEOUT_MS },
    (request, response) => {
      // A client that is still sending would get a reset instead of the answer.
      let bytes = 0
      const answer = (): void => {
        if (!response.headersSent) respond(status, request, response)
      }
      request
        .on('data', ({ length }: Buffer) => (bytes += length) > MAX_BODY_BYTES && answer())
        .on('end', answer)
    },
  )
  server.maxConnections = MAX_CONNECTIONS
  server.on('secureConnection', (socket) => setTimeout(() => socket.destroy(), TIMEOUT_MS).unref())
  await once(server.listen(listen), 'listening')
  let served = keys.tlsCertificate
  return {
    useKeys: (next) => {
      if (next.tlsCertificate !== served) server.setSecureContext(tlsOptionsOf(next))
      served = next.tlsCertificate
    },
    // Unlike the HTTP server's own method, this lets the open connections get their answer.
    close: () => void Server.prototype.close.call(server, () => undefined),
  }
}
