import type { HostReader } from '../../host/host.ts'
import { readClaimFile } from '../../host/read/k3s-markers.ts'
import { blocked, type BlockedCheck } from '../shared/step.ts'

/** Blocks a step on a host that doesn't belong to the cluster. */
export const checkClusterClaim = async (host: HostReader, cluster: string): Promise<BlockedCheck | null> => {
  const claim = await readClaimFile(host)
  return claim === null || claim === 'damaged' || claim.cluster !== cluster
    ? blocked('order.claim', `this host doesn't belong to cluster ${cluster}`)
    : null
}
