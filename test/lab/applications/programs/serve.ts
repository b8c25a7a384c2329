// The HTTP API of every application: `PUT /COLLECTION/KEY` stores a text, and `GET /COLLECTION` returns all.
import { createServer, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'

export type Store = {
  /** Returns once the value is on disk. */
  readonly put: (key: string, value: string) => unknown
  readonly list: () => Promise<Record<string, unknown>> | Record<string, unknown>
}

type Stores = Readonly<Record<string, Store>>

const answer = async (stores: Stores, request: IncomingMessage): Promise<readonly [number, unknown]> => {
  const [, collection = '', key = ''] = (request.url ?? '').split('/')
  if (collection === 'healthz') return [200, 'ok']
  const store = stores[collection]
  if (store === undefined) return [400, 'no such collection']
  if (request.method === 'GET') return [200, await store.list()]
  await store.put(key, await text(request))
  return [201, key]
}

export const serve = (stores: Stores): void => {
  const server = createServer((request, response) => {
    void answer(stores, request)
      .catch((error: unknown) => [500, String(error)] as const)
      .then(([status, body]) => response.writeHead(status).end(JSON.stringify(body)))
  }).listen(8080)
  process.on('SIGTERM', () => server.close(() => process.exit(0)))
}
