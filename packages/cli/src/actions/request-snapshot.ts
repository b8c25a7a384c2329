import { RequestIdSchema, snapshotNameForRequest } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

/** Waits until a server has taken the snapshot of a request, and returns its name. */
export const awaitSnapshot = (
  io: Io,
  { id, cluster }: { readonly id: string; readonly cluster: string },
  limitMs = 600_000,
): Promise<string> => {
  const remedy = `See the cluster with drover status ${cluster}`
  return waitFor(io, {
    what: `the snapshot of ${cluster}`,
    intervalMs: 500,
    poll: async () => {
      const { state, message } = await io.client().call('request.read', { params: { id } })
      if (state === 'refused' || state === 'withdrawn')
        throw new CliError(1, `no snapshot was taken: ${message ?? ''}`, { remedy })
      return state === 'done' ? snapshotNameForRequest(RequestIdSchema.parse(id)) : new Pending()
    },
    limitMs,
    onTimeout: () =>
      new CliError(1, `no server of ${cluster} has taken the snapshot within ${formatDuration(limitMs)}`, {
        remedy,
      }),
  })
}

/** Waits until a server has taken a snapshot, and returns its name. */
export const requestSnapshot = async (io: Io, cluster: string): Promise<string> => {
  const { id } = await io.client().call('snapshot.take', { params: { name: cluster } })
  return awaitSnapshot(io, { id, cluster })
}
