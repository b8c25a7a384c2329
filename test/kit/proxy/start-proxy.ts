import { createServer, request as forward, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import type { Duplex } from 'node:stream'

/** An HTTP proxy on loopback. `asked` records each CONNECT and request that it received. */
export type TestProxy = {
  readonly url: string
  readonly asked: string[]
  readonly stop: () => Promise<void>
}

/**
 * Starts a proxy that maps all `.test` names to this machine, so a request that arrives must have gone
 * through it. Other names get 403. If `login` (`name:password`) is set, the proxy requires it.
 */
export const startProxy = async ({ login = null }: { login?: string | null } = {}): Promise<TestProxy> => {
  const asked: string[] = []
  const wanted = login === null ? undefined : `Basic ${Buffer.from(login).toString('base64')}`
  const refusal = (host: string, authorization: string | undefined): number | null => {
    if (wanted !== authorization) return 407
    return host.endsWith('.test') ? null : 403
  }
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '')
    asked.push(`${request.method ?? ''} ${url.href}`)
    const status = refusal(url.hostname, request.headers['proxy-authorization'])
    if (status !== null) return void response.writeHead(status).end()
    forward({ host: '127.0.0.1', port: url.port, path: url.pathname, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers)
      answer.pipe(response)
    }).end()
  })
  const tunnels = new Set<Duplex>()
  server.on('connect', (request, socket) => {
    tunnels.add(socket)
    asked.push(`CONNECT ${request.url ?? ''}`)
    const [host = '', port] = (request.url ?? '').split(':')
    socket.on('error', () => undefined)
    const status = refusal(host, request.headers['proxy-authorization'])
    if (status !== null) return void socket.end(`HTTP/1.1 ${String(status)} No\r\n\r\n`)
    const upstream = connect({ host: '127.0.0.1', port: Number(port) }, () => {
      socket.write('HTTP/1.1 200 Connection established\r\nVia: 1.1 test\r\n\r\n')
      upstream.pipe(socket).pipe(upstream)
    })
    upstream.on('error', () => socket.destroy()).on('close', () => socket.destroy())
    socket.on('close', () => upstream.destroy())
  })
  return { url: await listening(server), asked, stop: () => stopped(server, tunnels) }
}

const listening = (server: Server): Promise<string> =>
  new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () =>
      resolve(`http://127.0.0.1:${String((server.address() as AddressInfo).port)}`),
    )
  })

const stopped = (server: Server, tunnels: ReadonlySet<Duplex>): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => resolve())
    server.closeAllConnections()
    for (const socket of tunnels) socket.destroy()
  })
