import * as z from 'zod'
import type { CollectorContext } from '../collector.ts'
import { tryReadAsAdmin } from '../../host/kube.ts'

/** The jobs that k3s uses to install Helm charts, including its bundled ones. */
const HELM_JOBS_PATH =
  '/apis/batch/v1/namespaces/kube-system/jobs?labelSelector=helmcharts.helm.cattle.io/chart'
/** A Helm job retries a thousand times before it fails, so elapsed time is used to detect a stuck one. */
const STUCK_AFTER_MS = 600_000
const PREFIX = 'helm-install-'

const JobsSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      status: z
        .object({ startTime: z.iso.datetime().optional(), succeeded: z.int().default(0) })
        .default({ succeeded: 0 }),
    }),
  ),
})

/** Lists the Helm charts that k3s keeps failing to install or upgrade. Returns null if no API server responds. */
export const readStuckCharts = async ({ host, now }: CollectorContext): Promise<string[] | null> => {
  const jobs = await tryReadAsAdmin(host.kube, HELM_JOBS_PATH, JobsSchema)
  return (
    jobs?.items
      .filter(({ metadata: { name }, status: { startTime, succeeded } }) => {
        const began = startTime === undefined ? now() : Date.parse(startTime)
        return name.startsWith(PREFIX) && succeeded === 0 && now() - began > STUCK_AFTER_MS
      })
      .map(({ metadata: { name } }) => name.slice(PREFIX.length, 200))
      .slice(0, 16) ?? null
  )
}
