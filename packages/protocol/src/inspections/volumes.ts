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

/** Groups these claims with the other claims of their pods, and estimates where each group's pods fit. */
export const CLAIM_PODS = {
  params: z.strictObject({
    claims: z.array(z.string().max(400)).describe('NAMESPACE/NAME'),
    nodes: z.array(z.string().max(253)).describe('the Nodes to try, in this order'),
  }),
  report: z.strictObject({
    groups: z.array(
      z.strictObject({
        claims: z.array(z.string().max(400)),
        node: z.string().max(253).nullable().describe('null if the pods fit on none'),
        unready: z.string().max(600).nullable().describe('null if every pod is ready'),
      }),
    ),
  }),
} as const
