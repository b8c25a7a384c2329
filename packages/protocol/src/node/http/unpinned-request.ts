import { addAbortSignal } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { ProxySettings } from '../../net/proxy.ts'
import { connectUnverified } from './connect-tls.ts'

export type UnpinnedRequestOptions = { readonly proxies: ProxySettings | null; readonly signal: AbortSignal }

/** With a `body`, the request is a POST of that JSON. */
type Request = { readonly path: string; readonly body?: object }

const MAX_RESPONSE_BYTES = 131_072

/** Reads until the peer closes the connection, which is destroyed in any case. */
const readAll = async (tls: TLSSocket): Promise<Buffer> => {
  const chunks: Buffer[] = []
  for await (const chunk of tls as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    if (tls.bytesRead > MAX_RESPONSE_BYTES) throw new Error('the answer is too long')
  }
  return Buffer.concat(chunks)
}

const bodyOf = (response: Buffer): Uint8Array => {
  const end = response.indexOf('\r\n\r\n')
  const isGood = end > 0 && response.toString('latin1', 0, 20).startsWith('HTTP/1.1 200 ')
  return isGood ? new Uint8Array(response.subarray(end + 4)) : new Uint8Array()
}

const requestText = ({ host }: URL, { path, body }: Request): string => {
  const head = `${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n`
  if (body === undefined) return `GET ${head}\r\n`
  const json = JSON.stringify(body)
  return `POST ${head}Content-Type: application/json\r\nContent-Length: ${String(Buffer.byteLength(json))}\r\n\r\n${json}`
}

/**
 * Exchanges signed records with a coordinator whose certificate may have changed. The peer isn't
 * authenticated, so the request must carry no secrets. Resolves with the response body, which is empty on
 * failure. HTTP is written by hand, because `node:http` would add 1.2 MB to the resident agent's memory.
 */
export const sendUnpinnedRequest = async (
  url: URL,
  request: Request,
  options: UnpinnedRequestOptions,
): Promise<Uint8Array> => {
  try {
    const tls = addAbortSignal(options.signal, await connectUnverified(url, options))
    tls.write(requestText(url, request))
    return bodyOf(await readAll(tls))
  } catch {
    return new Uint8Array()
  }
}
