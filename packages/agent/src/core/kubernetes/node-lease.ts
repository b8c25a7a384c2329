import * as z from 'zod'

export const NODE_LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'

export const DEFAULT_LEASE_SECONDS = 40

export const NodeLeaseSpecSchema = z.object({
  renewTime: z.string().default(''),
  leaseDurationSeconds: z.number().default(DEFAULT_LEASE_SECONDS),
})

/** The kubelet renews its Lease four times within the Lease's duration. */
export const renewalIntervalMs = (durationSeconds: number): number => (durationSeconds * 1000) / 4
