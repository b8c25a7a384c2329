import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import type { NetWriter, UploadTarget } from '../../../packages/agent/src/host/net.ts'
import type { Context } from '../../../packages/coordinator/src/fleet/context.ts'
import {
  receiveBackupUpload,
  uploadProgressOf,
} from '../../../packages/coordinator/src/backups/snapshots/receive-upload.ts'
import {
  verifyTransferTicket,
  type TransferTicket,
} from '../../../packages/coordinator/src/hosts/orders/secrets/transfer-ticket.ts'
import { encryptBackupFile } from '../coordinator/backup-order.ts'
import { readDiskText } from './disk.ts'
import type { SimHost } from './sim-host.ts'
import { COORDINATOR_NAME, canSend } from './simulation.ts'

/** Long enough for a fault to hit an upload. */
const UPLOAD_MS = 3_000
const REQUEST_MS = 20

type Handler<T> = (context: Context, ticket: TransferTicket) => Promise<T>

/**
 * Simulates an HTTP request. If the coordinator is reachable, its real code handles the request as a timeline
 * event.
 */
const request = async <T>(
  { state: sim, machine, caller }: SimHost,
  { authorization }: UploadTarget,
  handler: Handler<T>,
): Promise<T> => {
  const outcome: { answer: T | null; error: DroverError | null } = { answer: null, error: null }
  sim.timeline.after(REQUEST_MS / 2, async () => {
    if (!canSend(sim, machine.name, COORDINATOR_NAME) || !canSend(sim, COORDINATOR_NAME, machine.name)) return
    try {
      outcome.answer = await sim.atCoordinator(async (context) =>
        handler(context, verifyTransferTicket(context, authorization)),
      )
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      outcome.error = error
    }
  })
  await sim.timeline.pause(caller.work, REQUEST_MS)
  if (outcome.answer !== null) return outcome.answer
  throw outcome.error ?? new DroverError('copy.unreached', "the coordinator doesn't answer")
}

/** Implements snapshot uploads from a simulated host to the coordinator. */
export const createSimUploads = (host: SimHost): Pick<NetWriter, 'uploaded' | 'upload'> => ({
  uploaded: (target) => request(host, target, (context, { snapshot }) => uploadProgressOf(context, snapshot)),
  upload: async (upload) => {
    const { state: sim, machine, caller } = host
    const sealed = encryptBackupFile(
      upload.sealer,
      Buffer.from(readDiskText(machine.disk, upload.from) ?? ''),
    )
    sim.recordEvent({ what: 'upload', machine: machine.name, store: null, by: caller.by })
    await sim.timeline.pause(caller.work, UPLOAD_MS, caller.signal)
    const total = String(sealed.length)
    const headers = {
      'content-range': `bytes 0-${String(sealed.length - 1)}/${total}`,
      'content-length': total,
    }
    await request(host, upload, (context, { order, snapshot }) =>
      receiveBackupUpload(context, snapshot, {
        from: order.host,
        headers,
        body: Readable.from([sealed]),
        onComplete: () => undefined,
      }),
    )
    sim.note(`${machine.name} has uploaded a snapshot`)
    return { sent: sealed.length }
  },
})
