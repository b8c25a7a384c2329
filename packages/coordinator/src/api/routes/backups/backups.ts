import { Readable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { DroverError } from '@drover/protocol'
import type { ChangeDeps, Context } from '../../../fleet/context.ts'
import { removeEarlierClusterBackup } from '../../../backups/snapshots/remove-backup.ts'
import { readBackup } from '../../../backups/snapshots/verify-backups.ts'
import { receiveBackupUpload, uploadProgressOf } from '../../../backups/snapshots/receive-upload.ts'
import {
  verifyTransferTicket,
  type TransferTicket,
  type TransferStepKind,
} from '../../../hosts/orders/secrets/transfer-ticket.ts'
import { findRemoteBackup } from '../../../backups/snapshots/remote-backups.ts'
import { deleteBackup, deleteRemoteBackup } from '../../../clusters/snapshots/delete-backup.ts'
import {
  findBackupByName,
  requireBackupOfSnapshot,
  type FoundBackup,
  requireBackupByName,
} from '../../../backups/snapshots/find-backup.ts'
import type { RouteRequest, Handlers } from '../../types.ts'

type Deps = ChangeDeps & Pick<Context, 'keys' | 'backups' | 'uploads' | 'log'>

/**
 * Handlers for snapshot backups. Hosts upload and fetch them with a transfer ticket, a credential valid for
 * one step. Users download or delete them.
 */
export const backupHandlers: Handlers<'copy'> = {
  'copy.fetch': async (context, request, reply) => {
    const { snapshot } = requireTicket(context, request, 'snapshot.fetch')
    return sendBackup(context, reply, requireBackupOfSnapshot(context.state, snapshot))
  },

  'copy.standing': async (context, request) =>
    uploadProgressOf(context, requireTicket(context, request, 'snapshot.copy').snapshot),

  'copy.bring': async (context, request) => {
    const { order, snapshot } = requireTicket(context, request, 'snapshot.copy')
    const { raw, headers, body } = request
    // Once the upload is complete, disable the socket's idle timeout, because no data flows while the
    // coordinator verifies the upload and writes its archive.
    const onComplete = (): void => void raw.socket.setTimeout(0)
    return context.uploads.runExclusive(snapshot, raw, () =>
      receiveBackupUpload(context, snapshot, { from: order.host, headers, body, onComplete }),
    )
  },

  'copy.download': async (context, { params, principal }, reply) => {
    const backup = requireBackupByName(context.state, principal, params)
    const { cluster, name } = backup.snapshot
    context.log.info(
      { cluster, reason: principal.name },
      `the backup of snapshot ${name} is being downloaded`,
    )
    return sendBackup(context, reply, backup)
  },

  'copy.delete': async (context, { params, principal }) => {
    const isLocal = findBackupByName(context.state, principal, params) !== undefined
    const remote = isLocal
      ? undefined
      : await findRemoteBackup(context, { cluster: params.name, name: params.snapshot })
    if (remote !== undefined) {
      await deleteRemoteBackup(context, remote)
      return { deleted: params.snapshot }
    }
    const backup = requireBackupByName(context.state, principal, params)
    await ('uid' in backup
      ? removeEarlierClusterBackup(context, backup, principal.name)
      : deleteBackup(context, backup, principal.name))
    return { deleted: params.snapshot }
  },
}

/**
 * Sends a backup, decrypting it chunk by chunk. The first chunk is read before the response starts, so a
 * missing or truncated file gives a proper error. Later corruption closes the connection.
 */
const sendBackup = async (context: Deps, reply: FastifyReply, backup: FoundBackup): Promise<FastifyReply> => {
  const frames = readBackup(context, backup)
  const first = await frames.next()
  const body = Readable.from(frames)
  if (first.done !== true) body.unshift(first.value)
  return reply.header('content-length', backup.snapshot.bytes).type('application/octet-stream').send(body)
}

type TicketedRequest = RouteRequest<'copy.fetch' | 'copy.standing' | 'copy.bring'>

/**
 * Returns the host's transfer ticket (its credential for one upload or download). Throws copy.ticket if it
 * was issued for another snapshot or another operation.
 */
const requireTicket = (
  context: Deps,
  { headers, params }: TicketedRequest,
  kind: TransferStepKind,
): TransferTicket => {
  const ticket = verifyTransferTicket(context, headers.authorization)
  const { order, snapshot } = ticket
  if (order.kind !== kind || snapshot.cluster !== params.cluster || snapshot.name !== params.snapshot)
    throw new DroverError('copy.ticket', 'the ticket is for another request')
  return ticket
}
