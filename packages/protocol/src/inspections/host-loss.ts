import * as z from 'zod'

/** What becomes of a workload's pods that depend on a dead Node. The most serious comes first. */
export const LOSS_OUTCOMES = [
  'local-volume',
  'held',
  'no-node',
  'not-evicted',
  'no-controller',
  'job-fails',
  'operator',
  'moves',
  'starting',
] as const
export type LossOutcome = (typeof LOSS_OUTCOMES)[number]

export const LostWorkloadSchema = z.strictObject({
  name: z.string().max(400).describe('such as `Deployment shop/web`'),
  service: z
    .enum(['dns', 'ingress'])
    .nullable()
    .describe('set if cluster DNS or an ingress controller stops with it'),
  readyElsewhere: z.int().min(0).describe('its ready pods that are unaffected; 0: it stops'),
  outcome: z
    .enum(LOSS_OUTCOMES)
    .describe(
      'moves, starting: it returns by itself; held: it waits until the host returns or is declared off; local-volume: its data is only there; no-node: no other Node fits; not-evicted: it tolerates a dead Node; no-controller, job-fails: nothing replaces it; operator: its own controller decides',
    ),
  evictionSeconds: z
    .int()
    .min(0)
    .nullable()
    .describe("for `moves`, how long its pods stay on a Node that isn't Ready"),
})

const NodeNameSchema = z.string().max(253)

const NodeVolumeSchema = z.strictObject({
  /** `NAMESPACE/CLAIM`, or the name of a PersistentVolume whose claim was deleted. */
  name: z.string().max(400),
  node: NodeNameSchema,
  kind: z.enum(['local', 'longhorn']),
})

/**
 * Reports, for each of the given Nodes, which workloads would stop without it and which data exists only
 * there.
 */
export const HOST_LOSS = {
  params: z.strictObject({
    /** Null means all Nodes. */
    nodes: z.array(NodeNameSchema).nullable(),
    /** True to assume that the given Nodes are all lost at once. Nodes that aren't Ready always count as lost. */
    together: z.boolean(),
  }),
  report: z.strictObject({
    /** The given Nodes that aren't Ready. */
    notReady: z.array(NodeNameSchema),
    workloads: z.array(LostWorkloadSchema.extend({ node: NodeNameSchema })),
    volumes: z.array(NodeVolumeSchema),
    omitted: z.strictObject({ workloads: z.int().min(0), volumes: z.int().min(0) }),
  }),
} as const
