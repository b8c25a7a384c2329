import type { HostId } from '@drover/protocol'
import { hostCopyStateOf } from '../../backups/catalog/host-copy-state.ts'
import { createLossInputReader, type LossSource } from '../../backups/loss/loss-input.ts'
import { describeUncounted } from '../../backups/loss/volume-data.ts'
import { COORDINATOR_MACHINE, type Loss, siteLoss, worstMachineLoss } from '../../core/loss/cost-of-loss.ts'
import type { ClusterRow } from '../../store/clusters.ts'

export type Exposure = {
  readonly host: Loss & {
    readonly host: string | null
    readonly isCoordinator: boolean
    readonly uncounted: string[]
  }
  readonly site: Loss
}

/**
 * Returns a function that computes what a cluster would lose now, or the coordinator if given null. `nameOf`
 * returns null for a host that the reader may not see.
 */
export const createExposureReader = (source: LossSource, nameOf: (host: HostId) => string | null) => {
  const inputOf = createLossInputReader(source)
  return (cluster: ClusterRow | null): Exposure => {
    const input = inputOf(cluster)
    const { machine, loss } = worstMachineLoss(input)
    const isCoordinator = machine === COORDINATOR_MACHINE
    const hosts = isCoordinator ? [...hostCopyStateOf(source.state).localHosts] : [machine ?? []].flat()
    const [host = null] = hosts.flatMap((id) => nameOf(id as HostId) ?? [])
    const uncounted = cluster === null ? [] : [...describeUncounted(source.state, cluster)]
    return { host: { ...loss, host, isCoordinator, uncounted }, site: siteLoss(input) }
  }
}
