import type { Metadata, Workload } from '../../../core/kubernetes/workload.ts'
import type { ClusterApi } from './cluster-api.ts'
import {
  hasJobCondition,
  type HelmJob,
  readCurrentHelmJob,
  readHelmChart,
  readHelmJob,
  readJobTrouble,
  readNewestRevision,
  readRevisionError,
  releaseOf,
} from './helm.ts'
import { longhornDriverNotReadyReason } from './longhorn-driver.ts'
import { listReleaseWorkloads, type ObjectName, workloadNotReadyReason } from './workloads.ts'

/** Helm's last error by the UID of its job. It is kept, because a job's pod is deleted after its last attempt. */
export type HelmErrorCache = Map<string, string>

export type ChartStatus = {
  /** Why the chart isn't ready, or null if it is. */
  readonly why: string | null
  /** Undefined if Helm has no release of the chart. */
  readonly release: ObjectName | undefined
  readonly version: string | undefined
  /** Set if only a new job can help. `at` is when the failed job or revision began. */
  readonly failure?: { readonly job: string; readonly at: number }
}

type Sources = { readonly api: ClusterApi; readonly helmErrors: HelmErrorCache }
type Progress = Pick<ChartStatus, 'why' | 'failure'>

export const firstReason = async <T>(
  items: readonly T[],
  reasonOf: (item: T) => Promise<string | null>,
): Promise<string | null> => {
  for (const item of items) {
    const reason = await reasonOf(item)
    if (reason !== null) return reason
  }
  return null
}

const failureOf = (job: HelmJob, failed: Metadata = job.metadata): Pick<ChartStatus, 'failure'> => ({
  failure: {
    job: job.metadata.uid,
    at: Math.min(Date.parse(job.metadata.creationTimestamp), Date.parse(failed.creationTimestamp)),
  },
})

const readJobProgress = async ({ api, helmErrors }: Sources, job: HelmJob): Promise<Progress> => {
  const { uid } = job.metadata
  const trouble = await readJobTrouble(api, job)
  if (trouble !== null && 'helmError' in trouble) helmErrors.set(uid, `Helm: ${trouble.helmError}`)
  if (hasJobCondition(job, 'Failed'))
    return { why: helmErrors.get(uid) ?? 'its Helm job has used up its attempts', ...failureOf(job) }
  const podError = trouble !== null && 'podError' in trouble ? trouble.podError : undefined
  return { why: helmErrors.get(uid) ?? podError ?? 'Helm is installing its chart' }
}

/**
 * Reads Helm's progress from both the job and the release's revision. The job alone isn't enough, because it
 * exits successfully when it finds a revision that it didn't expect.
 */
const readHelmProgress = async (
  sources: Sources,
  job: HelmJob | null,
  revision: Metadata | undefined,
): Promise<Progress> => {
  if (job === null) return { why: "k3s hasn't started its Helm job yet" }
  const status = revision?.labels['status']
  const isComplete = hasJobCondition(job, 'Complete')
  if (revision !== undefined && status !== 'deployed' && (isComplete || status === 'failed'))
    return { why: `Helm: ${await readRevisionError(sources.api, revision)}`, ...failureOf(job, revision) }
  return isComplete ? { why: null } : readJobProgress(sources, job)
}

/** Returns Helm's error if the last change of an installed chart has failed. */
export const readReleaseError = async (sources: Sources, release: ObjectName): Promise<string | null> => {
  const job = await readHelmJob(sources.api, release)
  const revision = job === null ? undefined : await readNewestRevision(sources.api, release)
  if (job === null || revision === undefined) return null
  const { why, failure } = await readHelmProgress(sources, job, revision)
  return failure !== undefined || sources.helmErrors.has(job.metadata.uid) ? why : null
}

/** Charts label their objects `helm.sh/chart: NAME-VERSION`. Subcharts have other versions, so all must agree. */
const versionOf = (workloads: readonly Workload[]): string | undefined => {
  const labels = new Set(workloads.flatMap(({ metadata }) => metadata.labels['helm.sh/chart'] ?? []))
  return labels.size === 1
    ? /-(v?\d+\.\d+\.\d+.*)$/.exec([...labels].join())?.[1]?.replace('_', '+')
    : undefined
}

/**
 * Reads the state of a HelmChart. It is ready once its current job has succeeded and its workloads have
 * rolled out.
 */
export const readChartStatus = async (sources: Sources, name: ObjectName): Promise<ChartStatus> => {
  const { api } = sources
  const chart = await readHelmChart(api, name)
  if (chart === null)
    return { why: `HelmChart ${name.name} doesn't exist`, release: undefined, version: undefined }
  const release = releaseOf(chart)
  const job = await readCurrentHelmJob(api, chart)
  const revision = await readNewestRevision(api, release)
  const progress = await readHelmProgress(sources, job, revision)
  const workloads = revision === undefined ? [] : await listReleaseWorkloads(api, release)
  return {
    ...progress,
    why:
      progress.why ??
      (await firstReason(workloads, (workload) => workloadNotReadyReason(api, workload))) ??
      (await longhornDriverNotReadyReason(api, workloads)),
    release: revision && release,
    version: versionOf(workloads),
  }
}
