import * as z from 'zod'
import { claimRefSchema, claimSchema } from '../volumes/claim.ts'

/** A page of the cluster's PersistentVolumeClaims, by `NAMESPACE/NAME`. */
export const CLAIMS = {
  params: z.strictObject({ after: z.string().max(400), only: claimRefSchema().nullable() }),
  report: z.strictObject({
    claims: z.array(claimSchema()),
    hasMore: z.boolean(),
    /** True if a workload is still scaled to zero for a backup. */
    hasStopped: z.boolean(),
  }),
} as const

/**
 * Reports which of the given volume folders are missing on a host. Any cluster member can answer, not only a
 * server.
 */
export const VOLUME_FOLDERS = {
  params: z.strictObject({ paths: z.array(z.string().max(4096)) }),
  report: z.strictObject({ missing: z.array(z.int().min(0)).describe('indexes of paths') }),
} as const

/** Adds up the files in a volume's folder below `storage`. For a huge tree, the result is only a lower bound. */
export const VOLUME_SIZE = {
  params: z.strictObject({ storage: z.string().max(1024), path: z.string().max(4096) }),
  report: z.strictObject({ bytes: z.int().min(0) }),
} as const
