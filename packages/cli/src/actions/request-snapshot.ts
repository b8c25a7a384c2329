import { RequestIdSchema, snapshotNameForRequest } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

const POLL_INTERVAL_MS = 500

/** Waits until a server has taken a snapshot, and returns its name. */
export const requestSnapshot = async (io: Io, cluster: string, limitMs = 600_000): Promise<string> => {
  const client = io.client()
  const created = await client.call('snapshot.take', { params: { name: cluster } })
  const began = io.now()
  for (let state = created.state; state !== 'done'; await io.sleep(POLL_INTERVAL_MS)) {
    const request = await client.call('request.read', { params: { id: created.id } })
    if (request.state === 'refused' || request.state === 'withdrawn')
      throw new CliError(1, `no snapshot was taken: ${request.message ?? ''}`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    if (io.now() - began > limitMs)
      throw new CliError(
        1,
        `no server of ${cluster} has taken the snapshot within ${formatDuration(limitMs)}`,
        {
          remedy: `See the cluster with drover status ${cluster}`,
        },
      )
    state = request.state
  }
  return snapshotNameForRequest(RequestIdSchema.parse(created.id))
}
