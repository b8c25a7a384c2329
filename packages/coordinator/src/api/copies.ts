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

/** Copies of snapshots: hosts bring them by the ticket of an order, persons take or delete them. */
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
    // When all has come the whole copy is read, and nothing moves meanwhile.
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
 * Sends a copy, decrypted frame by frame. The first frame is read before the response begins, so that a
 * missing or truncated file is a proper error; later damage ends the connection.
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
 * The snapshot that the request's ticket is for; throws copy.ticket where it is for another one, or to do
 * something else with it.
 */
const ticketFor = (context: Context, { headers, params }: Ticketed, kind: TicketKind): Ticket => {
  const ticket = readTicket(context, headers.authorization)
  const { order, snapshot } = ticket
  if (order.kind !== kind || snapshot.cluster !== params.cluster || snapshot.name !== params.snapshot)
    throw new DroverError('copy.ticket', 'the ticket is for another request')
  return ticket
}
