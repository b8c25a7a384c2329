import { DroverError, type ErrorCode, type Snapshot, type StepKind } from '@drover/protocol'
import type { DownloadRequest, UploadTarget } from '../../host/net.ts'
import type { HostWriter } from '../../host/host.ts'
import { downloadProgress } from '../shared/download.ts'
import type { StepContext } from '../shared/step.ts'

/** Has the coordinator's addresses, and the ticket that came with the order. */
export type TicketContext = Pick<StepContext<StepKind>, 'settings' | 'secrets' | 'reportProgress'>

/**
 * Sends a request for a path to each coordinator address in turn, until one responds. Only an error with
 * `unreachableCode` moves on to the next address. Throws copy.unreached if none responds.
 */
export const sendTicketRequest = async <T>(
  { settings, secrets }: TicketContext,
  {
    path,
    unreachableCode = 'copy.unreached',
  }: { readonly path: string; readonly unreachableCode?: ErrorCode },
  request: (target: UploadTarget) => Promise<T>,
): Promise<T> => {
  const failures: string[] = []
  for (const base of settings.coordinators) {
    try {
      return await request({
        url: `${base.replace(/\/+$/, '')}${path}`,
        pin: settings.pin,
        authorization: `Ticket ${secrets['ticket'] ?? ''}`,
      })
    } catch (error) {
      if (!(error instanceof DroverError) || error.code !== unreachableCode) throw error
      failures.push(error.message)
    }
  }
  throw new DroverError(
    'copy.unreached',
    failures.join('; ') || 'there is no known address of the coordinator',
  )
}

/** Downloads a file from the first coordinator address that responds. The caller checks its hash. */
export const downloadWithTicket = (
  host: HostWriter,
  context: TicketContext,
  { path, ...file }: Pick<DownloadRequest, 'to' | 'maxBytes'> & { readonly path: string },
): ReturnType<HostWriter['net']['download']> =>
  sendTicketRequest(context, { path, unreachableCode: 'binary.origin' }, (target) =>
    host.net.download({ ...target, ...file, ...downloadProgress('backup', context.reportProgress) }),
  )

/** Where the coordinator has the backup of a snapshot. */
export const backupPathOf = ({ cluster, name }: Pick<Snapshot, 'cluster' | 'name'>): string =>
  `/snapshots/copies/${cluster}/${name}`
