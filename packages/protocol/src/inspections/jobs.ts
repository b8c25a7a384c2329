import * as z from 'zod'

const RunningJobSchema = z.strictObject({
  /** Such as `Job shop/import`. */
  name: z.string().max(400),
  node: z.string().max(253),
  /**
   * Whether Kubernetes reruns the Job's pods that are on this Node: after an eviction, and after a reboot
   * without an eviction.
   */
  survivesEviction: z.boolean(),
  survivesReboot: z.boolean(),
})
export type RunningJob = z.infer<typeof RunningJobSchema>

/** The Jobs that have a pod on any of the given Nodes. */
export const RUNNING_JOBS = {
  /** `nodes` is null for all Nodes. */
  params: z.strictObject({ nodes: z.array(z.string().max(253)).nullable() }),
  report: z.strictObject({ items: z.array(RunningJobSchema), omitted: z.int().min(0) }),
} as const
