import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import type { NetWriter, UploadTarget } from '../../../packages/agent/src/host/net.ts'
import type { Context } from '../../../packages/coordinator/src/context.ts'
import { receiveCopy, standingOf } from '../../../packages/coordinator/src/copies/receive.ts'
import { readTicket, type Ticket } from '../../../packages/coordinator/src/copies/ticket.ts'
import { sealWhole } from '../coordinator/copy-order.ts'
import { textOf } from './disk.ts'
import type { SimHost } from './host.ts'
import { COORDINATOR, isOpen } from './world.ts'

/** Long enough for a fault to hit an upload. */
const UPLOAD_MS = 3_000
const REQUEST_MS = 20

type Handler<T> = (context: Context, ticket: Ticket) => Promise<T>

/**
 * Simulates an HTTP request. If the coordinator is reachable, its real code handles the request as a timeline
 * event.
 */
const request = async <T>(
  { world, machine, caller }: SimHost,
  { authorization }: UploadTarget,
  handler: Handler<T>,
): Promise<T> => {
  const outcome: { answer: T | null; error: DroverError | null } = { answer: null, error: null }
  world.timeline.after(REQUEST_MS / 2, async () => {
    if (!isOpen(world, machine.name, COORDINATOR) || !isOpen(world, COORDINATOR, machine.name)) return
    try {
      outcome.answer = await world.atCoordinator(async (context) =>
        handler(context, readTicket(context, authorization)),
      )
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      outcome.error = error
    }
  })
  await world.timeline.pause(caller.work, REQUEST_MS)
  if (outcome.answer !== null) return outcome.answer
  throw outcome.error ?? new DroverError('copy.unreached', "the coordinator doesn't answer")
}

/** Implements snapshot uploads from a simulated host to the coordinator. */
export const uploadsOf = (host: SimHost): Pick<NetWriter, 'uploaded' | 'upload'> => ({
  uploaded: (target) => request(host, target, (context, { snapshot }) => standingOf(context, snapshot)),
  upload: async (upload) => {
    const { world, machine, caller } = host
    const sealed = sealWhole(upload.sealer, Buffer.from(textOf(machine.disk, upload.from) ?? ''))
    world.deed({ what: 'upload', machine: machine.name, store: null, by: caller.by })
    await world.timeline.pause(caller.work, UPLOAD_MS, caller.signal)
    const total = String(sealed.length)
    const headers = {
      'content-range': `bytes 0-${String(sealed.length - 1)}/${total}`,
      'content-length': total,
    }
    await request(host, upload, (context, { order, snapshot }) =>
      receiveCopy(context, snapshot, {
        from: order.host,
        headers,
        body: Readable.from([sealed]),
        onWhole: () => undefined,
      }),
    )
    world.note(`${machine.name} has uploaded a snapshot`)
    return { sent: sealed.length }
  },
})
