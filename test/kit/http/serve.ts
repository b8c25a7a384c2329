import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'

export const LOGIN_PAGE = '<!DOCTYPE html>\n<html><body>Log in to the hotel</body></html>'

/** Serves plain HTTP on loopback until the test ends, and returns the base URL. */
export const serveHttp = async (listener: RequestListener): Promise<string> => {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`
}
