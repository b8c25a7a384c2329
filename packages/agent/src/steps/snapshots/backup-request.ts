import { DroverError, type ErrorCode, type Snapshot } from '@drover/protocol'
import type { UploadTarget } from '../../host/net.ts'
import type { AgentSettings } from '../../core/agent-settings.ts'

/** Identifies a backup, and holds the coordinator's addresses and the access ticket. */
export type BackupRequestOptions = {
  readonly snapshot: Pick<Snapshot, 'cluster' | 'name'>
  readonly settings: AgentSettings
  readonly ticket: string | undefined
}

/**
 * Sends a backup request to each coordinator address in turn, until one responds. Only an error with
 * `unreachableCode` moves on to the next address. Throws copy.unreached if none responds.
 */
export const sendBackupRequest = async <T>(
  { snapshot, settings, ticket = '' }: BackupRequestOptions,
  unreachableCode: ErrorCode,
  request: (target: UploadTarget) => Promise<T>,
): Promise<T> => {
  const failures: string[] = []
  for (const base of settings.coordinators) {
    try {
      return await request({
        url: `${base.replace(/\/+$/, '')}/snapshots/copies/${snapshot.cluster}/${snapshot.name}`,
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
