import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import { verifyTransferTicket } from '../../../hosts/orders/secrets/transfer-ticket.ts'
import { requestDrill } from '../../../backups/drills/drill-task.ts'
import { streamSnapshot } from '../../../backups/drills/open-backup.ts'
import { createDrillReader, runningDrillView } from '../../../backups/drills/schedule.ts'
import type { Handlers } from '../../types.ts'
import { requireCluster } from '../helpers/lookups.ts'
import { servedArchivesOf } from '../../../backups/drills/drill-state.ts'

/** Handlers that start and report restore drills, and serve a drill's snapshot to its host. */
export const drillHandlers: Handlers<'drill'> = {
  'drill.read': async (context, { params }) =>
    createDrillReader(context.state, context.now())(requireCluster(context, params.name)),

  'drill.start': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return runningDrillView(
      context.state,
      requestDrill(context.state, cluster, { ...body, by: principal.name }),
    )
  },

  'drill.fetch': async (context, { headers, params }, reply) => {
    const { order, snapshot } = verifyTransferTicket(context, headers.authorization)
    const archive = servedArchivesOf(context.state).get(order.actionKey)
    if (archive === undefined || snapshot.cluster !== params.cluster || snapshot.name !== params.snapshot)
      throw new DroverError('copy.ticket', 'no drill of this snapshot is running with this ticket')
    const body = Readable.from(streamSnapshot(context, archive), { objectMode: false })
    return reply.header('content-length', snapshot.bytes).type('application/octet-stream').send(body)
  },
}
