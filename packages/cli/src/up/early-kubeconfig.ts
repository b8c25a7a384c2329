import type { PlanResponse, RunResponse } from '@drover/protocol'
import { asCliError, nullOnCliError } from '../cli-error.ts'
import { type EverydayKubeconfig, fetchEverydayKubeconfig } from '../direct/everyday-kubeconfig.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { fetchCluster } from '../queries/resources.ts'
import type { ClusterInputs } from './plan-cluster.ts'
import { mergePlain } from './set-up-kubectl.ts'

type Inputs = Pick<ClusterInputs, 'hosts' | 'options'>

type EarlyKubeconfig = {
  readonly onProgress: (run: RunResponse) => void
  /** Null if the run has given no occasion, or the attempt has failed. */
  readonly result: () => Promise<EverydayKubeconfig | null>
}

/** The merge after the run adds the other servers, and reports any failure. */
const fetchAndMerge = async (io: Io, name: string, { hosts }: Inputs): Promise<EverydayKubeconfig> => {
  const fetched = await fetchEverydayKubeconfig(io, name)
  await fetchCluster(io, name)
    .then((cluster) => mergePlain(io, { text: fetched.text, cluster }, hosts))
    .catch(asCliError)
  return fetched
}

/**
 * Makes kubectl work while a new cluster's last hosts are still starting. It waits until etcd's learners are
 * promoted, because the first server runs one step at a time, and signing would delay those steps.
 */
export const createEarlyKubeconfig = (
  io: Io,
  { cluster, phases, diffs }: PlanResponse,
  inputs: Inputs,
): EarlyKubeconfig => {
  const { adminKubeconfig, adopt } = inputs.options
  const isWanted = diffs?.spec === null && adminKubeconfig !== true && adopt !== true
  const promotions = phases.flatMap(({ lines }) => lines).filter(({ kind }) => kind === 'etcd.promote').length
  const quietIo = overrideIo(io, { err: () => undefined })
  let fetching: Promise<EverydayKubeconfig | null> | null = null
  return {
    onProgress: ({ orders }) => {
      const countDone = (kind: string): number =>
        orders.filter((order) => order.kind === kind && order.state === 'done').length
      if (isWanted && countDone('k3s.start') > 0 && countDone('etcd.promote') >= promotions)
        fetching ??= fetchAndMerge(quietIo, cluster, inputs).catch(nullOnCliError)
    },
    result: async () => fetching,
  }
}
