import * as z from 'zod'

const RunningJobSchema = z.strictObject({
  /** Such as `Job shop/import`. */
  name: z.string().max(400),
  node: z.string().max(253),
  /** Whether Kubernetes runs its pods on this Node again after their eviction, and after a reboot without one. */
  survivesEviction: z.boolean(),
  survivesReboot: z.boolean(),
})
export type RunningJob = z.infer<typeof RunningJobSchema>

/** The Jobs that have a pod on some Nodes. */
export const RUNNING_JOBS = {
  /** Null for all. */
  params: z.strictObject({ nodes: z.array(z.string().max(253)).nullable() }),
  report: z.strictObject({ items: z.array(RunningJobSchema), omitted: z.int().min(0) }),
} as const
