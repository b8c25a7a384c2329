import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { open, rename, rm, stat } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { errorMessageOf, type ProxySettings } from '@drover/protocol'
import { followRedirects } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'

/** A file to download: its URL, destination path and expected SHA-256. */
export type DownloadTarget = { readonly url: string; readonly path: string; readonly sha256: string }

/** The proxies to use, and a progress callback that receives the bytes so far and the total (null if unknown). */
export type DownloadOptions = {
  readonly proxies: ProxySettings
  readonly onBytes: (bytes: number, total: number | null) => void
}

const IDLE_TIMEOUT_MS = 60_000
const HTTP_PARTIAL_CONTENT = 206
const HTTP_RANGE_NOT_SATISFIABLE = 416

/** The SHA-256 of a file in hex. */
export const sha256OfFile = async (path: string): Promise<string> => {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer)
  return hash.digest('hex')
}

const requestFrom = async (
  { url }: DownloadTarget,
  { proxies }: DownloadOptions,
  from: number,
): Promise<IncomingMessage> => {
  const response = await followRedirects(new URL(url), {
    proxies,
    headers: {
      'accept-encoding': 'identity',
      'user-agent': 'drover',
      ...(from === 0 ? {} : { range: `bytes=${String(from)}-` }),
    },
    timeoutMs: IDLE_TIMEOUT_MS,
    signal: new AbortController().signal,
  })
  const { statusCode = 0 } = response
  if (
    statusCode === 200 ||
    (from > 0 && [HTTP_PARTIAL_CONTENT, HTTP_RANGE_NOT_SATISFIABLE].includes(statusCode))
  )
    return response
  response.destroy()
  throw new CliError(1, `${url} returned ${String(statusCode)}`)
}

const receive = async (response: IncomingMessage, part: string, options: DownloadOptions): Promise<void> => {
  const isResumed = response.statusCode === HTTP_PARTIAL_CONTENT
  const before = isResumed ? (await stat(part)).size : 0
  const length = Number(response.headers['content-length'] ?? Number.NaN)
  const total = Number.isInteger(length) ? before + length : null
  const file = await open(part, isResumed ? 'a' : 'w', 0o644)
  let bytes = before
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      await file.writeFile(chunk)
      bytes += chunk.length
      options.onBytes(bytes, total)
    }
    await file.sync()
  } finally {
    await file.close()
  }
  if (total !== null && bytes < total) throw new Error('the connection ended early')
}

/**
 * Downloads a file, resuming an earlier partial download. The file appears under its final name only when it
 * is complete and its checksum matches.
 */
export const downloadFile = async (target: DownloadTarget, options: DownloadOptions): Promise<void> => {
  const { url, path, sha256 } = target
  const part = `${path}.part`
  try {
    const response = await requestFrom(target, options, existsSync(part) ? (await stat(part)).size : 0)
    if (response.statusCode === HTTP_RANGE_NOT_SATISFIABLE) response.destroy()
    else await receive(response, part, options)
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(1, `${url}: ${errorMessageOf(error)}`, {
      remedy: 'Run the same command again: it resumes the download.',
    })
  }
  const actualSha256 = await sha256OfFile(part)
  if (actualSha256 !== sha256) {
    await rm(part)
    throw new CliError(1, `${url} has the SHA-256 ${actualSha256}, and its release says ${sha256}`, {
      remedy: 'Run the same command again; if that keeps happening, a proxy or mirror is modifying the file.',
    })
  }
  await rename(part, path)
}
