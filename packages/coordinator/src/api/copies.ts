import { Readable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import { dropEarlierCopy } from '../copies/drop-earlier-copy.ts'
import { readBackup } from '../copies/read-backup.ts'
import { receiveCopy, standingOf } from '../copies/receive.ts'
import { readTicket, type Ticket, type TicketKind } from '../copies/ticket.ts'
import { deleteCopy } from '../loop/delete-copy.ts'
import { copyToFetch, type FoundCopy, foundCopy } from '../world/find-copy.ts'
import type { Asked, Handlers } from './types.ts'

/**
 * Handlers for snapshot backups. Hosts upload and fetch them with an order's ticket, and users download or
 * delete them.
 */
export const copies: Handlers<'copy'> = {
  'copy.fetch': async (context, request, reply) => {
    const { snapshot } = ticketFor(context, request, 'snapshot.fetch')
    return give(context, reply, copyToFetch(context.world, snapshot))
  },

  'copy.standing': async (context, request) =>
    standingOf(context, ticketFor(context, request, 'snapshot.copy').snapshot),

  'copy.bring': async (context, request) => {
    const { order, snapshot } = ticketFor(context, request, 'snapshot.copy')
    const { raw, headers, body } = request
    // After the upload, the entire backup is read back while the socket is idle, so disable its timeout.
    const onWhole = (): void => void raw.socket.setTimeout(0)
    return context.uploads.alone(snapshot, raw, () =>
      receiveCopy(context, snapshot, { from: order.host, headers, body, onWhole }),
    )
  },

  'copy.download': async (context, { params, principal }, reply) => {
    const copy = foundCopy(context.world, principal, params)
    const { cluster, name } = copy.snapshot
    context.log.info({ cluster, reason: principal.name }, `the copy of snapshot ${name} is being downloaded`)
    return give(context, reply, copy)
  },

  'copy.delete': async (context, { params, principal }) => {
    const copy = foundCopy(context.world, principal, params)
    await ('uid' in copy
      ? dropEarlierCopy(context, copy, principal.name)
      : deleteCopy(context, copy, principal.name))
    return { deleted: params.snapshot }
  },
}

/**
 * Sends a backup, decrypting it frame by frame. The first frame is read before the response starts, so a
 * missing or truncated file gives a proper error. Later corruption closes the connection.
 */
const give = async (context: Context, reply: FastifyReply, copy: FoundCopy): Promise<FastifyReply> => {
  const frames = readBackup(context, copy)
  const first = await frames.next()
  const body = Readable.from(frames)
  if (first.done !== true) body.unshift(first.value)
  return reply.header('content-length', copy.snapshot.bytes).type('application/octet-stream').send(body)
}

type Ticketed = Asked<'copy.fetch' | 'copy.standing' | 'copy.bring'>

/**
 * Returns the request's ticket. Throws copy.ticket if it was issued for another snapshot or another
 * operation.
 */
const ticketFor = (context: Context, { headers, params }: Ticketed, kind: TicketKind): Ticket => {
  const ticket = readTicket(context, headers.authorization)
  const { order, snapshot } = ticket
  if (order.kind !== kind || snapshot.cluster !== params.cluster || snapshot.name !== params.snapshot)
    throw new DroverError('copy.ticket', 'the ticket is for another request')
  return ticket
}
