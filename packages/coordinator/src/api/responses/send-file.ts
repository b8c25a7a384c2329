import type { FastifyReply } from 'fastify'
import type { ReadableFile } from '../../system/readable-file.ts'

/** Where `Range: bytes=N-` resumes a file. Any other range is ignored, as HTTP allows. */
const resumeOffsetOf = (range: string | undefined, size: number): number => {
  const start = Number(/^bytes=(\d+)-$/.exec(range ?? '')?.[1] ?? 0)
  return start < size ? start : 0
}

export const sendFile = (reply: FastifyReply, { size, read }: ReadableFile, range?: string): FastifyReply => {
  reply.type('application/octet-stream')
  if (size === null) return reply.send(read(0))
  const start = resumeOffsetOf(range, size)
  if (start > 0)
    reply.code(206).header('content-range', `bytes ${String(start)}-${String(size - 1)}/${String(size)}`)
  return reply.header('content-length', size - start).send(read(start))
}
