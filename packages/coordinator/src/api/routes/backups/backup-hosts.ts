import { open } from 'node:fs/promises'
import { DroverError, type StepParams } from '@drover/protocol'
import { verifyOrderTicket } from '../../../hosts/orders/secrets/transfer-ticket.ts'
import { backupHostsView, setBackupHosts } from '../../../backups/host-copies/backup-hosts.ts'
import { localArchives } from '../../../backups/archives/local-archives.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { stepParamsOf } from '../../../fleet/state/orders.ts'
import type { OrderRow } from '../../../store/orders.ts'
import type { Handlers } from '../../types.ts'
import { hostCopyStateOf } from '../../../backups/catalog/host-copy-state.ts'

const wrongTicket = (): DroverError => new DroverError('copy.ticket', 'the ticket is for another request')

/** Returns the path of a file that the order names, or undefined if it is gone. Throws for any other file. */
const orderedFileOf = (state: FleetState, order: OrderRow, sha256: string): string | undefined => {
  const { add, files } = stepParamsOf(order) as Partial<
    StepParams<'copies.store'> & StepParams<'release.store'>
  >
  if (order.kind === 'copies.store' && add?.sha256 === sha256)
    return localArchives(state).find(({ manifest }) => manifest.sha256 === sha256)?.path
  if (order.kind === 'release.store' && files?.some((file) => file.sha256 === sha256) === true)
    return hostCopyStateOf(state).releaseFiles.get(sha256)
  throw wrongTicket()
}

/** Handlers for the copies of backups on hosts: the admin's settings, and the hosts' transfers. */
export const backupHostHandlers: Handlers<'backup-host'> = {
  'backup-host.list': (context) => backupHostsView(context),

  'backup-host.set': async (context, { body, principal }) => {
    await setBackupHosts(context, body, principal.name)
    return backupHostsView(context)
  },

  'backup-host.fetch': async (context, { headers, params: { sha256 } }, reply) => {
    const path = orderedFileOf(context.state, verifyOrderTicket(context, headers.authorization), sha256)
    const file = path === undefined ? null : await open(path).catch(() => null)
    if (file === null) throw new DroverError('copy.unknown', 'the coordinator no longer has this file')
    const { size } = await file.stat()
    return reply.header('content-length', size).type('application/octet-stream').send(file.createReadStream())
  },

  'backup-host.return': async (context, { headers, params, body }) => {
    const order = verifyOrderTicket(context, headers.authorization)
    const { sha256, bytes, reader } = stepParamsOf(order) as StepParams<'archive.read'>
    if (order.kind !== 'archive.read' || sha256 !== params.sha256) throw wrongTicket()
    if (Number(headers['content-length']) !== bytes)
      throw new DroverError('copy.range', `the backup has ${String(bytes)} bytes`)
    const receive = hostCopyStateOf(context.state).receivers.get(reader)
    if (receive === undefined) throw new DroverError('copy.cut', 'the coordinator no longer needs this copy')
    await receive(body).catch(() => {
      throw new DroverError('copy.cut', 'the upload ended early')
    })
    return { bytes, total: bytes, whole: true }
  },
}
