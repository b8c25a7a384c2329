import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

/** A server for k3s's release channels and checksums, and for the webhook that gets the alerts. */
export type Upstream = {
  readonly url: string
  /** The release that the channels name. */
  newest: string
  readonly close: () => void
}

export const startUpstream = async (newest: string): Promise<Upstream> => {
  const server = createServer(({ url = '' }, response) => {
    const [, first = ''] = decodeURIComponent(url).split('/')
    if (first === 'channels') response.writeHead(302, { location: `/tag/${upstream.newest}` }).end()
    else response.end(`${hash('sha256', first)}  k3s\n`)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const upstream: Upstream = {
    url: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
    newest,
    close: () => server.close().closeAllConnections(),
  }
  return upstream
}
