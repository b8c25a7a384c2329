import type { RunningJob } from '@drover/protocol/inspections'
import * as z from 'zod'
import { PlacedPodSchema } from './placement.ts'
import { controllerOf, isLive } from './workload-pods.ts'

const INDEX_FAILURES = 'batch.kubernetes.io/job-index-failure-count'

const FailureRuleSchema = z.object({
  action: z.string(),
  onExitCodes: z.object({ operator: z.string(), values: z.array(z.number()) }).nullish(),
  onPodConditions: z.array(z.object({ type: z.string(), status: z.string().default('True') })).nullish(),
})

export const JobSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object({
    backoffLimit: z.number().default(6),
    backoffLimitPerIndex: z.number().optional(),
    podReplacementPolicy: z.string().optional(),
    podFailurePolicy: z.object({ rules: z.array(FailureRuleSchema) }).optional(),
  }),
  status: z.object({ active: z.number().default(0), failed: z.number().default(0) }).prefault({}),
})
export type Job = z.infer<typeof JobSchema>

/** A pod with the failures that its Job counts. */
export const JobPodSchema = PlacedPodSchema.extend({
  metadata: PlacedPodSchema.shape.metadata.extend({
    annotations: z.object({ [INDEX_FAILURES]: z.string().default('0') }).prefault({}),
  }),
  status: PlacedPodSchema.shape.status
    .unwrap()
    .extend({
      containerStatuses: z
        .array(z.object({ containerID: z.string().default(''), restartCount: z.number().default(0) }))
        .default([]),
    })
    .prefault({}),
})
export type JobPod = z.infer<typeof JobPodSchema>

export const jobNameOf = ({ metadata }: Job): string => `Job ${metadata.namespace}/${metadata.name}`

/** Names a pod's Job, such as `Job shop/import`, or returns null if it has none. */
export const jobOf = (pod: JobPod): string | null => {
  const owner = controllerOf(pod)
  return owner?.kind === 'Job' ? `Job ${pod.metadata.namespace}/${owner.name}` : null
}

/** How a pod ends. Only an eviction gives it the condition DisruptionTarget. */
type PodTermination = { readonly isEviction: boolean; readonly exitCode: number }

/** An evicted container ends by SIGTERM or SIGKILL. */
const EVICTIONS: readonly PodTermination[] = [143, 137].map((exitCode) => ({ isEviction: true, exitCode }))
/** containerd reports this for a container that a reboot has ended. */
const REBOOT: PodTermination = { isEviction: false, exitCode: 255 }

const matches = (
  { onExitCodes, onPodConditions }: z.infer<typeof FailureRuleSchema>,
  ending: PodTermination,
): boolean =>
  onExitCodes
    ? onExitCodes.values.includes(ending.exitCode) === (onExitCodes.operator === 'In')
    : ending.isEviction &&
      (onPodConditions ?? []).some(({ type, status }) => type === 'DisruptionTarget' && status === 'True')

const isRetried = ({ spec, status }: Job, pods: readonly JobPod[], ending: PodTermination): boolean => {
  const action = spec.podFailurePolicy?.rules.find((rule) => matches(rule, ending))?.action ?? 'Count'
  if (action !== 'Count') return action === 'Ignore'
  const perIndex = spec.backoffLimitPerIndex ?? Infinity
  return (
    status.failed + pods.length <= spec.backoffLimit &&
    pods.every(({ metadata }) => Number(metadata.annotations[INDEX_FAILURES]) < perIndex)
  )
}

/** Whether Kubernetes replaces these pods of a Job once they are evicted. */
export const survivesEviction = (job: Job, pods: readonly JobPod[]): boolean =>
  EVICTIONS.every((ending) => isRetried(job, pods, ending))

/** With `OnFailure` the containers restart in place, and the Job fails once its restarts reach the limit. */
const survivesReboot = (job: Job, pods: readonly JobPod[]): boolean => {
  if (pods[0]?.spec.restartPolicy !== 'OnFailure') return isRetried(job, pods, REBOOT)
  const containers = pods.flatMap(({ status }) => status.containerStatuses)
  return containers.reduce((sum, { restartCount }) => sum + restartCount + 1, 0) < job.spec.backoffLimit
}

/** Lists the running Jobs, once for each of `nodes` on which they have a pod. Null means all Nodes. */
export const findRunningJobs = (
  jobs: readonly Job[],
  pods: readonly JobPod[],
  nodes: readonly string[] | null,
): readonly RunningJob[] => {
  const byJob = Map.groupBy(pods.filter(isLive), jobOf)
  return jobs.flatMap((job) => {
    const name = jobNameOf(job)
    const byNode = Map.groupBy(byJob.get(name) ?? [], ({ spec }) => spec.nodeName)
    return [...byNode].flatMap(([node, own]) =>
      node === undefined || nodes?.includes(node) === false
        ? []
        : {
            name,
            node,
            survivesEviction: survivesEviction(job, own),
            survivesReboot: survivesReboot(job, own),
          },
    )
  })
}
