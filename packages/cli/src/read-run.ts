import type { Cluster, RunShown } from '@drover/protocol'
import type { Client } from './client.ts'

/** Fetches a cluster's open or most recent run, or null if it has none. */
export const readRunOf = async (client: Client, cluster: Cluster): Promise<RunShown | null> =>
  cluster.run === null ? null : readRun(client, cluster.run)

export const readRun = (client: Client, id: string): Promise<RunShown> =>
  client.call('run.read', { params: { id } })
