import { DroverError, type ErrorCode, type Snapshot } from '@drover/protocol'
import type { UploadTarget } from '../../host/net.ts'
import type { AgentSettings } from '../../core/agent-settings.ts'

/** The coordinator's addresses, and the ticket that came with the order. */
type TicketAccess = { readonly settings: AgentSettings; readonly ticket: string | undefined }

/**
 * Sends a request for a path to each coordinator address in turn, until one responds. Only an error with
 * `unreachableCode` moves on to the next address. Throws copy.unreached if none responds.
 */
export const sendTicketRequest = async <T>(
  { path, settings, ticket = '' }: TicketAccess & { readonly path: string },
  unreachableCode: ErrorCode,
  request: (target: UploadTarget) => Promise<T>,
): Promise<T> => {
  const failures: string[] = []
  for (const base of settings.coordinators) {
    try {
      return await request({
        url: `${base.replace(/\/+$/, '')}${path}`,
        pin: settings.pin,
        authorization: `Ticket ${ticket}`,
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

/** Like {@link sendTicketRequest}, for the backup of a snapshot. */
export const sendBackupRequest = <T>(
  { snapshot, ...access }: TicketAccess & { readonly snapshot: Pick<Snapshot, 'cluster' | 'name'> },
  unreachableCode: ErrorCode,
  request: (target: UploadTarget) => Promise<T>,
): Promise<T> =>
  sendTicketRequest(
    { ...access, path: `/snapshots/copies/${snapshot.cluster}/${snapshot.name}` },
    unreachableCode,
    request,
  )
