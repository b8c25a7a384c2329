import { once } from 'node:events'
import { createServer, type IncomingMessage, request as forward, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

/** What happens to a request: no response, half of the response, or a response that the server never sees. */
export type S3Fault =
  | 'stall'
  | 'cut'
  | { readonly status: number; readonly body?: string; readonly headers?: Readonly<Record<string, string>> }

/** A reverse proxy in front of an S3 server. `requests` lists what it received, as `METHOD URL`. */
export type FaultyProxy = {
  readonly endpoint: string
  readonly requests: string[]
  faultOf: (line: string, body: Buffer) => S3Fault | null | Promise<S3Fault | null>
  readonly stop: () => Promise<void>
}

export const s3ErrorFault = (status: number, code: string, more = ''): S3Fault => ({
  status,
  body: `<Error><Code>${code}</Code>${more}</Error>`,
})

export const startFaultyProxy = async (
  upstream: string,
  tls?: { readonly key: string; readonly cert: string },
): Promise<FaultyProxy> => {
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = '', url = '', headers } = request
    const body = await buffer(request)
    proxy.requests.push(`${method} ${url}`)
    const fault = await proxy.faultOf(`${method} ${url}`, body)
    if (fault === 'stall') return
    if (fault !== null && fault !== 'cut')
      return void response.writeHead(fault.status, fault.headers).end(fault.body)
    const sent = forward(upstream, { method, path: url, headers, agent: false }).end(body)
    const [answer] = (await once(sent, 'response')) as [IncomingMessage]
    const content = await buffer(answer)
    response.writeHead(answer.statusCode ?? 502, answer.headers)
    if (fault === null) response.end(content)
    else response.write(content.subarray(0, content.length / 2), () => response.destroy())
  }
  const server = (tls === undefined ? createServer() : createTlsServer(tls)).listen(0, '127.0.0.1')
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    handle(request, response).catch(() => response.destroy())
  })
  await once(server, 'listening')
  const proxy: FaultyProxy = {
    endpoint: `http${tls === undefined ? '' : 's'}://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
    requests: [],
    faultOf: () => null,
    stop: async () => {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
  return proxy
}
