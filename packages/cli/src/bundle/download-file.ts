import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { open, rename, rm, stat } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import type { Proxies } from '@drover/protocol'
import { followRedirects } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'

/** A file to download: its URL, destination path and expected SHA-256. */
export type Wanted = { readonly url: string; readonly path: string; readonly sha256: string }

/**
 * The proxies to use, and a progress callback that receives the bytes so far and the total (null if unknown).
 */
export type Downloading = {
  readonly proxies: Proxies
  readonly onBytes: (bytes: number, total: number | null) => void
}

const SILENCE = 60_000
const PARTIAL = 206
const NOTHING_MORE = 416

/** The SHA-256 of a file in hex. */
export const hashOf = async (path: string): Promise<string> => {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer)
  return hash.digest('hex')
}

const ask = async ({ url }: Wanted, { proxies }: Downloading, from: number): Promise<IncomingMessage> => {
  const answer = await followRedirects(new URL(url), {
    proxies,
    headers: {
      'accept-encoding': 'identity',
      'user-agent': 'drover',
      ...(from === 0 ? {} : { range: `bytes=${String(from)}-` }),
    },
    timeoutMs: SILENCE,
    signal: new AbortController().signal,
  })
  const { statusCode = 0 } = answer
  if (statusCode === 200 || (from > 0 && [PARTIAL, NOTHING_MORE].includes(statusCode))) return answer
  answer.destroy()
  throw new CliError(1, `${url} returned ${String(statusCode)}`)
}

const receive = async (answer: IncomingMessage, part: string, about: Downloading): Promise<void> => {
  const isMore = answer.statusCode === PARTIAL
  const before = isMore ? (await stat(part)).size : 0
  const length = Number(answer.headers['content-length'] ?? Number.NaN)
  const total = Number.isInteger(length) ? before + length : null
  const file = await open(part, isMore ? 'a' : 'w', 0o644)
  let bytes = before
  try {
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      await file.writeFile(chunk)
      bytes += chunk.length
      about.onBytes(bytes, total)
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
export const downloadFile = async (wanted: Wanted, about: Downloading): Promise<void> => {
  const { url, path, sha256 } = wanted
  const part = `${path}.part`
  try {
    const answer = await ask(wanted, about, existsSync(part) ? (await stat(part)).size : 0)
    if (answer.statusCode === NOTHING_MORE) answer.destroy()
    else await receive(answer, part, about)
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(1, `${url}: ${error instanceof Error ? error.message : String(error)}`, {
      remedy: 'Run the same command again: it goes on where it stopped.',
    })
  }
  const found = await hashOf(part)
  if (found !== sha256) {
    await rm(part)
    throw new CliError(1, `${url} has the SHA-256 ${found}, and its release says ${sha256}`, {
      remedy: 'Run the same command again; if that keeps happening, something on the way changes files.',
    })
  }
  await rename(part, path)
}
