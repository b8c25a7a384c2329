import { canonicalAddress } from '@drover/protocol'
import * as z from 'zod'

export const AddressedNodeSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
  status: z.object({ addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]) }),
})

/** k3s's cloud controller takes a Node's addresses from this annotation. */
const INTERNAL_IP = 'k3s.io/internal-ip'

/**
 * Returns the status patch that gives a Node its new internal addresses, or null if it has them. A Node
 * without k3s's annotation gets its addresses from the kubelet or a cloud, and is left alone.
 */
export const addressPatchOf = (
  { metadata, status }: z.infer<typeof AddressedNodeSchema>,
  nodeIps: readonly string[],
): object | null => {
  const addresses = status.addresses.map(({ type, address }) => {
    const wanted =
      type === 'InternalIP' ? nodeIps.find((ip) => ip.includes(':') === address.includes(':')) : undefined
    return { type, address: wanted === undefined ? address : canonicalAddress(wanted) }
  })
  const isCurrent = addresses.every(({ address }, index) => address === status.addresses[index]?.address)
  if (isCurrent || !(INTERNAL_IP in metadata.annotations)) return null
  return { metadata: { annotations: { [INTERNAL_IP]: nodeIps.join() } }, status: { addresses } }
}
