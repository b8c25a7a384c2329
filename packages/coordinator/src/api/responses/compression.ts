import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { FastifyReply } from 'fastify'
import { memoizeByIdentity } from '../../system/memoize.ts'

/** Above this size, the default level would take too long. */
const FAST_GZIP_BYTES = 1_000_000
const gzipOf = memoizeByIdentity((bytes: Buffer) =>
  promisify(gzip)(bytes, bytes.length > FAST_GZIP_BYTES ? { level: 1, chunkSize: 262_144 } : {}),
)

/** Sends bytes that many clients request, gzipped if the client accepts that. The compressed form is cached. */
export const sendCompressed = async (reply: FastifyReply, bytes: Buffer): Promise<FastifyReply> => {
  reply.header('vary', 'accept-encoding')
  return /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/.test(reply.request.headers['accept-encoding'] ?? '')
    ? reply.header('content-encoding', 'gzip').send(await gzipOf(bytes))
    : reply.send(bytes)
}
