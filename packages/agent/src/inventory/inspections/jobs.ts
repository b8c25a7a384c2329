import type { InspectionParams, InspectionReport, RunningJob } from '@drover/protocol/inspections'
import { findRunningJobs, type Job, JobPodSchema, JobSchema } from '../../core/kubernetes/jobs.ts'
import type { HostReader } from '../../host/host.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import { takeFitting } from './report-budget.ts'

export const listJobs = (api: ClusterApi): Promise<readonly Job[]> =>
  api.list('/apis/batch/v1/jobs', JobSchema)

const safetyOf = ({ survivesEviction, survivesReboot }: RunningJob): number =>
  Number(survivesEviction) + Number(survivesReboot)

/** Reports the Jobs that run on the given Nodes. Jobs that wouldn't be retried come first. */
export const inspectRunningJobs = async (
  host: HostReader,
  { nodes }: InspectionParams<'running-jobs'>,
): Promise<InspectionReport<'running-jobs'>> => {
  const api = createClusterApi(host)
  const jobs = (await listJobs(api)).filter(({ status }) => status.active > 0)
  const query = runningPodsQuery('spec.restartPolicy!=Always')
  const pods = jobs.length === 0 ? [] : await api.list(`/api/v1/pods?${query}`, JobPodSchema)
  const all = findRunningJobs(jobs, pods, nodes).toSorted((a, b) => safetyOf(a) - safetyOf(b))
  const items = takeFitting(all)
  return { items, omitted: all.length - items.length }
}
