import * as z from 'zod'
import { jsonAs } from '../../core/parse/json-as.ts'
import type { CollectorTools } from '../collector.ts'

/** The jobs that k3s uses to install Helm charts, including its bundled ones. */
const JOBS = '/apis/batch/v1/namespaces/kube-system/jobs?labelSelector=helmcharts.helm.cattle.io/chart'
/** A Helm job retries a thousand times before it fails, so elapsed time is used to detect a stuck one. */
const LONG = 600_000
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

/**
 * Lists the Helm charts that k3s keeps failing to install or upgrade. Returns null if no API server responds.
 */
export const readStuckCharts = async ({ host, now }: CollectorTools): Promise<string[] | null> => {
  const answer = await host.kube.look({ who: 'admin', port: 6443 }, JOBS)
  const jobs = answer?.status === 200 ? jsonAs(JobsSchema, answer.body) : null
  return (
    jobs?.items
      .filter(({ metadata: { name }, status: { startTime, succeeded } }) => {
        const began = startTime === undefined ? now() : Date.parse(startTime)
        return name.startsWith(PREFIX) && succeeded === 0 && now() - began > LONG
      })
      .map(({ metadata: { name } }) => name.slice(PREFIX.length, 200))
      .slice(0, 16) ?? null
  )
}
