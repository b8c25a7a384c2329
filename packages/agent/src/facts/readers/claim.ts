import { readClaimFile } from '../../host/read/k3s-markers.ts'
import type { FactReader } from './reader.ts'

/** Reads the host's record of which cluster it belongs to (claim.json), treating a corrupt file as missing. */
export const readClusterMembership: FactReader<'claim'> = async (host) => {
  const claim = await readClaimFile(host)
  return claim === 'damaged' ? null : claim
}
