// Serves restic's REST protocol on a Unix socket, and forwards it over the pinned connection.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { DroverError, type ErrorCode } from '@drover/protocol'
import type { RepositoryClient } from './repository-client.ts'

type Exchange = {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly file: string
}

/** The errors after which restic is left to retry, which it does for up to 15 minutes. */
const TRANSIENT_ERRORS: readonly ErrorCode[] = ['copy.unreached', 'copy.cut', 'volume.busy', 'request.rate']

const sendList = (response: ServerResponse, sizes: Iterable<readonly [string, number]>): void =>
  void response
    .writeHead(200, { 'content-type': 'application/vnd.x.restic.rest.v2' })
    .end(JSON.stringify([...sizes].map(([file, size]) => ({ name: file.split('/')[1], size }))))

/**
 * Keeps restic's locks in this process's memory, so that no lock can become stale. The coordinator doesn't
 * need the locks, because it never prunes while a step's order is open.
 */
const serveLock = async (
  locks: Map<string, Buffer>,
  { request, response, file }: Exchange,
): Promise<void> => {
  if (file.endsWith('/'))
    return sendList(
      response,
      [...locks].map(([name, { length }]) => [name, length]),
    )
  if (request.method === 'POST') locks.set(file, await buffer(request))
  if (request.method === 'DELETE') locks.delete(file)
  response.end(request.method === 'GET' ? locks.get(file) : undefined)
}

const forward = async (client: RepositoryClient, { request, response, file }: Exchange): Promise<void> => {
  if (request.method === 'DELETE') return void response.writeHead(403).end()
  if (file.endsWith('/'))
    return sendList(response, Object.entries((await client.list(file.slice(0, -1))).files))
  if (request.method === 'POST') {
    await client.write(file, request, Number(request.headers['content-length']))
    return void response.end()
  }
  const answer = await client.read(file, request.headers.range)
  response.writeHead(answer.statusCode ?? 200, { 'content-length': answer.headers['content-length'] })
  await pipeline(answer, response)
}

/** `onFatal` is called with errors that restic would retry in vain, such as a full disk on the coordinator. */
export const createRestBackend = (
  client: RepositoryClient,
  onFatal: (error: DroverError) => void,
): Server => {
  const locks = new Map<string, Buffer>()
  return createServer({ requestTimeout: 0 }, (request, response) => {
    const exchange = { request, response, file: (request.url ?? '').slice(1) }
    const served = exchange.file.startsWith('locks/') ? serveLock(locks, exchange) : forward(client, exchange)
    served.catch((error: unknown) => {
      if (error instanceof DroverError && !TRANSIENT_ERRORS.includes(error.code)) onFatal(error)
      if (response.headersSent) response.destroy()
      else response.writeHead(503, { connection: 'close' }).end()
    })
  })
}
