import { createHash } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { dirname } from 'node:path'
import { DroverError } from '@drover/protocol'
import { etcdWords } from '../../core/parse/etcd-gateway.ts'
import { parseSnapshotLine } from '../../core/parse/etcd-snapshot-line.ts'
import type { MemberCopy } from '../etcd.ts'
import type { LoopbackRequest } from '../loopback.ts'
import { errnoOf, orNull } from './errno.ts'
import { alsoAt, readCertificates } from './loopback.ts'
import { syncFolder } from './write-files.ts'

/** The snapshot fails if etcd sends nothing for this long. */
const SILENCE_MS = 60_000
/** etcd sends chunks of 32 KiB. */
const LONGEST_LINE = 1_048_576
const NEWLINE = 10
/** An etcd snapshot consists of whole pages followed by their SHA-256. */
const SEAL = 32
const PAGE = 512

const cut = (message: string): DroverError =>
  new DroverError('etcd.copy', `etcd on this host didn't deliver a complete copy: ${message}`)

/**
 * Streams a snapshot of this host's etcd member to a new, durable file (0600) and verifies its checksum.
 * Resolves with the size in bytes.
 */
export const copyEtcd = async (
  asked: LoopbackRequest,
  { to, onBytes }: MemberCopy,
  signal: AbortSignal,
): Promise<number> => {
  await orNull(unlink(to))
  const file = await open(to, 'wx', 0o600)
  try {
    const bytes = await receive(await ask(asked, signal), file, onBytes)
    await file.sync()
    await syncFolder(dirname(to))
    return bytes
  } catch (error) {
    throw faultOf(error, to)
  } finally {
    await file.close()
  }
}

const faultOf = (error: unknown, to: string): DroverError => {
  if (error instanceof DroverError) return error
  if (errnoOf(error) === 'ENOSPC')
    return new DroverError('step.space', `the disk is full: there is no room for ${to}`, { cause: error })
  return cut(error instanceof Error ? error.message : String(error))
}

const ask = async (asked: LoopbackRequest, signal: AbortSignal): Promise<IncomingMessage> => {
  const certificates = await readCertificates(asked)
  if (certificates === null) throw cut("its certificates can't be read")
  const options = { method: 'POST', signal, agent: false, timeout: SILENCE_MS, ...certificates } as const
  const post = (url: URL): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const sent = httpsRequest(url, options, resolve)
      sent.on('timeout', () => sent.destroy(new Error(`no data for ${String(SILENCE_MS / 1000)} s`)))
      sent.on('error', (error) => {
        const other = alsoAt(url, error)
        if (other === null) reject(error)
        else resolve(post(other))
      })
      sent.end(asked.body)
    })
  return post(new URL(asked.url))
}

const receive = async (
  answer: IncomingMessage,
  file: FileHandle,
  onBytes: MemberCopy['onBytes'],
): Promise<number> => {
  const seal = openSeal()
  let bytes = 0
  for await (const line of linesOf(answer)) {
    if (answer.statusCode !== 200) throw cut(etcdWords(line))
    const read = parseSnapshotLine(line)
    if (read.is === 'refused') throw cut(read.words)
    const piece = Buffer.from(read.base64, 'base64')
    seal.take(piece)
    await file.writeFile(piece) // writeFile writes everything, whereas write may stop short on a full disk.
    bytes += piece.length
    onBytes(bytes)
  }
  if (answer.statusCode !== 200) throw cut(`it returned ${String(answer.statusCode)}`)
  if (bytes % PAGE !== SEAL || !seal.holds())
    throw new DroverError(
      'snapshot.damaged',
      `the copy from etcd (${String(bytes)} bytes) doesn't match the SHA-256 at its end`,
    )
  return bytes
}

/** Yields the lines of a response, limiting their length. The last line may lack a newline. */
async function* linesOf(answer: IncomingMessage): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    rest = Buffer.concat([rest, chunk])
    for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
      yield rest.toString('utf8', 0, end)
      rest = rest.subarray(end + 1)
    }
    if (rest.length > LONGEST_LINE) throw cut('its answer has lines that are too long')
  }
  if (rest.length > 0) yield rest.toString('utf8')
}

/** Hashes everything but the last 32 bytes of a stream, and compares the hash with those bytes. */
const openSeal = (): { readonly take: (piece: Buffer) => void; readonly holds: () => boolean } => {
  const hash = createHash('sha256')
  let tail: Buffer = Buffer.alloc(0)
  return {
    take: (piece) => {
      const all = Buffer.concat([tail, piece])
      const end = Math.max(0, all.length - SEAL)
      hash.update(all.subarray(0, end))
      tail = all.subarray(end)
    },
    holds: () => hash.digest().equals(tail),
  }
}
