// Decides whether a CronJob has stopped succeeding, from its status alone, so that any schedule works.
import { DAY_MS } from '@drover/protocol'
import * as z from 'zod'
import { ControlledMetadataSchema, toController } from './workloads.ts'

/** A frequent CronJob gets this long to succeed again by itself. */
const RETRY_MS = 3_600_000

export const WatchedCronJobSchema = z.lazy(() => {
  const time = z.string().transform(Date.parse).optional()
  const jobSpec = z.object({ activeDeadlineSeconds: z.number().optional() }).prefault({})
  return z
    .object({
      metadata: ControlledMetadataSchema,
      spec: z.object({ suspend: z.boolean().default(false), jobTemplate: z.object({ spec: jobSpec }) }),
      status: z
        .object({
          active: z.array(z.object({ name: z.string() })).default([]),
          lastScheduleTime: time,
          lastSuccessfulTime: time,
        })
        .prefault({}),
    })
    .transform(({ metadata, spec, status }) => ({
      ref: { apiVersion: 'batch/v1', kind: 'CronJob', namespace: metadata.namespace, name: metadata.name },
      controller: toController(metadata),
      isSuspended: spec.suspend,
      hasDeadline: spec.jobTemplate.spec.activeDeadlineSeconds !== undefined,
      activeJobs: status.active.map(({ name }) => name),
      scheduledAt: status.lastScheduleTime ?? 0,
      /** Its last success, or else its creation. */
      workedAt: status.lastSuccessfulTime ?? Date.parse(metadata.creationTimestamp),
    }))
})
export type CronJob = z.infer<typeof WatchedCronJobSchema>

/** The runs that were seen to start since the last success. */
export type Runs = { readonly count: number; readonly firstAt: number; readonly lastAt: number }

export const countRuns = (before: Runs | undefined, { scheduledAt, workedAt }: CronJob): Runs | undefined => {
  if (scheduledAt <= (before?.lastAt ?? workedAt)) return before
  return { count: (before?.count ?? 0) + 1, firstAt: before?.firstAt ?? scheduledAt, lastAt: scheduledAt }
}

/** Returns why the CronJob has stopped succeeding, or undefined. A deadline ends a long run by itself. */
export const explainFailure = (job: CronJob, runs: Runs | undefined, now: number): string | undefined => {
  const { activeJobs, workedAt, hasDeadline } = job
  if ((runs?.count ?? 0) > activeJobs.length && now - workedAt >= RETRY_MS)
    return 'its last run has ended without success'
  return activeJobs.length > 0 && !hasDeadline && now - (runs?.firstAt ?? job.scheduledAt) >= DAY_MS
    ? "a run hasn't ended for a day"
    : undefined
}
