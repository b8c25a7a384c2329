import type { ClusterResponse, RunResponse } from '@drover/protocol'
import type { Client } from '../client/client.ts'

/** Fetches a cluster's current run (plan execution), or else its most recent one. Returns null if it has none. */
export const fetchClusterRun = async (
  client: Client,
  cluster: ClusterResponse,
): Promise<RunResponse | null> => (cluster.run === null ? null : fetchRun(client, cluster.run))

export const fetchRun = (client: Client, id: string): Promise<RunResponse> =>
  client.call('run.read', { params: { id } })
