import { createHash } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { dirname } from 'node:path'
import { DroverError, errorMessageOf } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import { etcdErrorMessage, parseSnapshotLine } from '../../core/etcd/responses.ts'
import type { EtcdSnapshotRequest } from '../etcd.ts'
import type { LoopbackRequest } from '../loopback.ts'
import { errnoOf, nullIfMissing } from './errno.ts'
import { ipv6FallbackUrl, readCertificates } from './loopback.ts'

/** The snapshot fails if etcd sends nothing for this long. */
const IDLE_TIMEOUT_MS = 60_000
/** The limit for one line of the snapshot stream, well above the 32 KiB chunks that etcd sends. */
const MAX_LINE_BYTES = 1_048_576
const NEWLINE = 10
/** An etcd snapshot consists of whole pages followed by their SHA-256. */
const CHECKSUM_BYTES = 32
const PAGE_BYTES = 512

const incompleteError = (message: string): DroverError =>
  new DroverError('etcd.copy', `etcd on this host didn't deliver a complete snapshot: ${message}`)

/**
 * Streams a snapshot of this host's etcd member to a new, durable file (0600) and verifies its checksum.
 * Resolves with the size in bytes.
 */
export const saveEtcdSnapshot = async (
  request: LoopbackRequest,
  { to, onBytes }: EtcdSnapshotRequest,
  signal: AbortSignal,
): Promise<number> => {
  await nullIfMissing(unlink(to))
  await using file = await open(to, 'wx', 0o600)
  try {
    const bytes = await receive(await sendRequest(request, signal), file, onBytes)
    await file.sync()
    await fsyncPath(dirname(to))
    return bytes
  } catch (error) {
    throw toDroverError(error, to)
  }
}

const toDroverError = (error: unknown, to: string): DroverError => {
  if (error instanceof DroverError) return error
  if (errnoOf(error) === 'ENOSPC')
    return new DroverError('step.space', `the disk is full: there is no room for ${to}`, { cause: error })
  return incompleteError(errorMessageOf(error))
}

const sendRequest = async (request: LoopbackRequest, signal: AbortSignal): Promise<IncomingMessage> => {
  const certificates = await readCertificates(request)
  if (certificates === null) throw incompleteError("its certificates can't be read")
  const options = { method: 'POST', signal, agent: false, timeout: IDLE_TIMEOUT_MS, ...certificates } as const
  const post = (url: URL): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const sent = httpsRequest(url, options, resolve)
      sent.on('timeout', () => sent.destroy(new Error(`no data for ${String(IDLE_TIMEOUT_MS / 1000)} s`)))
      sent.on('error', (error) => {
        const other = ipv6FallbackUrl(url, error)
        if (other === null) reject(error)
        else resolve(post(other))
      })
      sent.end(request.body)
    })
  return post(new URL(request.url))
}

const receive = async (
  response: IncomingMessage,
  file: FileHandle,
  onBytes: EtcdSnapshotRequest['onBytes'],
): Promise<number> => {
  const checksum = createChecksumVerifier()
  let bytes = 0
  for await (const line of linesOf(response)) {
    if (response.statusCode !== 200) throw incompleteError(etcdErrorMessage(line))
    const read = parseSnapshotLine(line)
    if (read.is === 'refused') throw incompleteError(read.message)
    const data = Buffer.from(read.base64, 'base64')
    checksum.update(data)
    await file.writeFile(data) // writeFile writes everything, whereas write may stop short on a full disk.
    bytes += data.length
    onBytes(bytes)
  }
  if (response.statusCode !== 200) throw incompleteError(`it returned ${String(response.statusCode)}`)
  if (bytes % PAGE_BYTES !== CHECKSUM_BYTES || !checksum.matches())
    throw new DroverError(
      'snapshot.damaged',
      `the snapshot from etcd (${String(bytes)} bytes) doesn't match the SHA-256 at its end`,
    )
  return bytes
}

/** Yields the lines of a response, limiting their length. The last line may lack a newline. */
async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of response as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, chunk])
    for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
      yield rest.toString('utf8', 0, end)
      rest = rest.subarray(end + 1)
    }
    if (rest.length > MAX_LINE_BYTES) throw incompleteError('its answer has lines that are too long')
  }
  if (rest.length > 0) yield rest.toString('utf8')
}

/** Hashes everything but the last 32 bytes of a stream, and compares the hash with those bytes. */
const createChecksumVerifier = (): {
  readonly update: (data: Buffer) => void
  readonly matches: () => boolean
} => {
  const hash = createHash('sha256')
  let tail: Buffer = Buffer.alloc(0)
  return {
    update: (data) => {
      const all = Buffer.concat([tail, data])
      const end = Math.max(0, all.length - CHECKSUM_BYTES)
      hash.update(all.subarray(0, end))
      tail = all.subarray(end)
    },
    matches: () => hash.digest().equals(tail),
  }
}
