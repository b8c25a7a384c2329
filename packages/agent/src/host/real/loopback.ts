import { readFile } from 'node:fs/promises'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https'
import type { Loopback, LoopbackAnswer, LoopbackRequest } from '../loopback.ts'

const MAX = 65_536

/**
 * Returns the ::1 URL to try after 127.0.0.1 refused a connection, or null otherwise. In an IPv6 cluster, the
 * kubelet and etcd listen only on ::1.
 */
export const alsoAt = (url: URL, { code }: NodeJS.ErrnoException): URL | null =>
  code === 'ECONNREFUSED' && url.hostname === '127.0.0.1'
    ? new URL(url.href.replace('127.0.0.1', '[::1]'))
    : null

type Sending = { readonly url: URL; readonly options: RequestOptions; readonly asked: LoopbackRequest }

/**
 * The server may have just closed a kept-alive connection, so a request that fails on one is retried on a new
 * connection.
 */
const send = ({ url, options, asked }: Sending): Promise<LoopbackAnswer | null> =>
  new Promise((resolve) => {
    const answered = (response: IncomingMessage): void => resolve(readBody(response, asked.maxBytes))
    const sent =
      url.protocol === 'https:' ? httpsRequest(url, options, answered) : httpRequest(url, options, answered)
    sent.on('error', (error: NodeJS.ErrnoException) => {
      const other = alsoAt(url, error)
      if (other !== null) return resolve(send({ url: other, options, asked }))
      resolve(
        sent.reusedSocket && options.signal?.aborted !== true
          ? send({ url, options: { ...options, agent: false }, asked })
          : null,
      )
    })
    sent.end(asked.body)
  })

/**
 * Creates an HTTP client for this host only, which throws RangeError for other addresses. It reuses TLS
 * connections, because etcd is queried several times a second and handshakes are costly for both sides.
 */
export const createLoopback = (): Loopback => {
  let kept: Agent | null = null
  return async (asked) => {
    const url = new URL(asked.url)
    if (!['127.0.0.1', '[::1]'].includes(url.hostname))
      throw new RangeError(`${url.hostname} isn't this host`)
    const files = await readCertificates(asked)
    if (files === null) return null
    if (url.protocol === 'https:') kept ??= new Agent({ keepAlive: true, maxFreeSockets: 3, timeout: 10_000 })
    const method = asked.method ?? (asked.body === undefined ? 'GET' : 'POST')
    const agent = url.protocol === 'https:' && kept !== null ? kept : false
    return send({
      url,
      options: {
        method,
        signal: AbortSignal.timeout(asked.timeoutMs),
        agent,
        auth: asked.basic,
        ...files,
        ...(asked.accept === undefined ? {} : { headers: { accept: asked.accept } }),
      },
      asked,
    })
  }
}

/** Reads the certificate and key files that a request names. Returns null if any is unreadable. */
export const readCertificates = async (
  asked: Pick<LoopbackRequest, 'ca' | 'cert' | 'key'>,
): Promise<Record<string, Buffer> | null> => {
  const named = Object.entries({ ca: asked.ca, cert: asked.cert, key: asked.key })
  try {
    const read = await Promise.all(
      named.flatMap(([name, path]) =>
        path === undefined ? [] : [readFile(path).then((bytes) => [name, bytes] as const)],
      ),
    )
    return Object.fromEntries(read)
  } catch {
    return null
  }
}

const readBody = (response: IncomingMessage, most = MAX): Promise<LoopbackAnswer | null> =>
  new Promise((resolve) => {
    const chunks: Buffer[] = []
    let length = 0
    const end = (): void =>
      resolve(
        response.complete || length > most
          ? { status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString('utf8').slice(0, most) }
          : null,
      )
    response.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      length += chunk.length
      if (length > most) response.destroy()
    })
    response.on('close', end)
    response.on('error', end)
  })
