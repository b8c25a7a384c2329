import { gzipSync } from 'node:zlib'
import type { FastifyReply } from 'fastify'
import { onceFor } from '../once-for.ts'

const jsonOf = onceFor((answer: object) => Buffer.from(JSON.stringify(answer)))
const gzipOf = onceFor((bytes: Buffer) => gzipSync(bytes))

/**
 * Sends bytes that many clients request, gzipped if the client accepts that. The compressed form is cached.
 */
export const sendPacked = (reply: FastifyReply, bytes: Buffer): FastifyReply => {
  reply.header('vary', 'accept-encoding')
  return /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/.test(reply.request.headers['accept-encoding'] ?? '')
    ? reply.header('content-encoding', 'gzip').send(gzipOf(bytes))
    : reply.send(bytes)
}

/** Like `sendCompressed`, for a JSON response. */
export const sendPackedJson = (reply: FastifyReply, answer: object): FastifyReply =>
  sendPacked(reply.type('application/json; charset=utf-8'), jsonOf(answer))
