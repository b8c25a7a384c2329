// Browsers get the operator's certificate on a port of their own. One port can't serve both certificates:
// the curl of a join command sends the same server name and ALPN protocols as a browser, but needs the pinned
// key.
import { once } from 'node:events'
import type { Server as HttpsServer } from 'node:https'
import type { Socket } from 'node:net'
import { createServer, type Server } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { formatUtcDate } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import { loadWebCertificate, type WebCertificate } from './load-certificate.ts'
import { readWebTlsSettings, SET_UP_COMMAND, type WebTlsSettings } from './settings.ts'
import { errorCodeOf, WebTlsError } from './web-tls-error.ts'
import type { Task } from '../../fleet/task.ts'
import { webTlsStateOf } from '../../health/web-tls-state.ts'

type Deps = Pick<Context, 'dataDir' | 'state' | 'log' | 'wallTime'>

export type WebListener = {
  /** Applies the settings and the certificate files as they are now. It never throws. */
  readonly reload: () => Promise<void>
  readonly close: () => void
}

type Port = { readonly server: Server; readonly close: () => void }
type ActiveListener = { readonly port: Port; readonly settings: WebTlsSettings; readonly cert: string }

const TLS_OPTIONS = { minVersion: 'TLSv1.3', handshakeTimeout: 10_000, ALPNProtocols: ['http/1.1'] } as const

const LISTEN_ERRORS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program uses that port',
  EACCES: "the coordinator isn't allowed to use a port below 1024",
  EADDRNOTAVAIL: "this machine doesn't have that address",
}

/**
 * Opens a port that only terminates TLS. Its connections are handed to the API's server, so all of that
 * server's limits apply.
 */
const openPort = async (
  { listen }: WebTlsSettings,
  certificate: WebCertificate,
  { api, limit }: { readonly api: HttpsServer; readonly limit: (server: Server) => void },
): Promise<Port> => {
  const server = createServer({ ...TLS_OPTIONS, ...certificate }, (socket) =>
    api.emit('secureConnection', socket),
  )
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  // Unlike an HTTPS server, a TLS server leaves a connection open after its handshake timed out.
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  // Without a listener, a failed accept would end the process.
  server.on('error', () => undefined)
  limit(server)
  await once(server.listen(listen), 'listening').catch((error: unknown) => {
    throw new WebTlsError(
      `can't listen on ${listen.host}:${String(listen.port)}: ${LISTEN_ERRORS[errorCodeOf(error)] ?? String(error)}`,
      `choose another port or address: sudo ${SET_UP_COMMAND} --listen 0.0.0.0:9443`,
    )
  })
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return { server, close }
}

/**
 * Creates the listener for browsers, which stays closed until a certificate is configured. After a problem it
 * keeps serving what it served before. `limit` applies the connection limits to a new port.
 */
export const createWebListener = (
  { dataDir, state, log, wallTime }: Deps,
  target: Parameters<typeof openPort>[2],
): WebListener => {
  const webTls = webTlsStateOf(state)
  let serving: ActiveListener | null = null
  const close = (): void => {
    serving?.port.close()
    serving = null
    webTls.served = null
  }
  const portFor = async (settings: WebTlsSettings, certificate: WebCertificate): Promise<Port> => {
    if (serving !== null && isDeepStrictEqual(serving.settings.listen, settings.listen)) {
      serving.port.server.setSecureContext({ ...TLS_OPTIONS, ...certificate })
      return serving.port
    }
    close()
    return openPort(settings, certificate, target)
  }
  const apply = async (): Promise<void> => {
    const settings = await readWebTlsSettings(dataDir)
    if (settings === null) return close()
    const certificate = await loadWebCertificate(settings, wallTime())
    const { cert, validFrom, expiresAt } = certificate
    if (serving?.cert === cert && isDeepStrictEqual(serving.settings, settings)) return
    serving = { port: await portFor(settings, certificate), settings, cert }
    webTls.served = { url: settings.url, validFrom, expiresAt }
    log.info(
      { address: settings.url },
      `serving the web certificate that expires on ${formatUtcDate(expiresAt)}`,
    )
  }
  const reload = async (): Promise<void> => {
    try {
      await apply()
      webTls.problem = null
    } catch (error) {
      const { reason, fix } =
        error instanceof WebTlsError ? error : { reason: String(error), fix: `run sudo ${SET_UP_COMMAND}` }
      if (reason !== webTls.problem?.reason) log.error({}, `can't use the web certificate: ${reason}; ${fix}`)
      webTls.problem = { reason, fix }
    }
  }
  return { reload, close }
}

/**
 * Creates the task that reloads the certificate for browsers. The task polls, because file watches miss
 * renewals that replace a symlink or a mounted folder.
 */
export const createWebTlsTask = ({ reload }: WebListener): Task => ({
  name: 'reload-web-tls',
  summary: 'Loads the certificate for browsers when its files or settings change',
  everyMs: 5_000,
  atStart: true,
  run: reload,
})
