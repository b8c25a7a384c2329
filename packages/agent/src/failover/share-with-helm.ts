import {
  canUpgrade,
  chartPatchOf,
  type ChartSettings,
  ChartSettingsSchema,
  disownPatchOf,
  FieldOwnersSchema,
  firstChartPatchOf,
  hasSkippedHelm,
  HelmPodSchema,
  isOwnConflict,
} from '../core/failover/helm-sharing.ts'
import type { Metadata } from '../core/kubernetes/workload.ts'
import type { HostWriter } from '../host/host.ts'
import { type ClusterApi, createClusterApi, labelQuery } from '../host/read/addons/cluster-api.ts'
import {
  hasJobCondition,
  type HelmJob,
  helmJobPath,
  readHelmJob,
  readJobTrouble,
  readNewestRevision,
  readRevisionError,
} from '../host/read/addons/helm.ts'
import type { ObjectName } from '../host/read/addons/workloads.ts'
import { readObject } from '../host/read/kube-objects.ts'
import { changeObject } from '../steps/kubernetes/admin-api.ts'
import { patchUnlessChanged } from './objects.ts'

type Sharing = {
  readonly name: string
  /** The chart's objects that Drover patches. */
  readonly paths: readonly `/${string}`[]
  readonly settings: ChartSettings
}

const chartPathOf = ({ namespace, name }: ObjectName): `/${string}` =>
  `/apis/helm.cattle.io/v1/namespaces/${namespace}/helmcharts/${name}`

/** Resolves with true if Drover owns no field of these objects any more. */
const disown = async (host: HostWriter, paths: Sharing['paths']): Promise<boolean> => {
  for (const path of paths) {
    const object = await readObject(host, path, FieldOwnersSchema)
    const patch = object && disownPatchOf(object)
    if (patch !== null && !(await patchUnlessChanged(host, path, patch))) return false
  }
  return true
}

/** Returns null while Helm works, because a new job would interrupt it. */
const readFinishedRevision = async (api: ClusterApi, release: ObjectName): Promise<Metadata | null> => {
  const job = await readHelmJob(api, release)
  if (job === null) return null
  const isFinished =
    hasJobCondition(job, 'Complete') ||
    hasJobCondition(job, 'Failed') ||
    'helmError' in ((await readJobTrouble(api, job)) ?? {})
  return isFinished ? ((await readNewestRevision(api, release)) ?? null) : null
}

/**
 * Deletes Helm's record of a revision that Drover made fail, because k3s's job would uninstall such a
 * release. Only one server gets true.
 */
const forgetOwnFailure = async (host: HostWriter, api: ClusterApi, revision: Metadata): Promise<boolean> => {
  if (!isOwnConflict(await readRevisionError(api, revision))) return false
  const path = `/api/v1/namespaces/${revision.namespace}/secrets/${revision.name}` as const
  return (await host.kube.change({ method: 'DELETE', path }))?.status === 200
}

const jobPodsPathOf = ({ namespace }: ObjectName, job: HelmJob | null): `/${string}` =>
  `/api/v1/namespaces/${namespace}/pods?${labelQuery(`controller-uid=${job?.metadata.uid ?? ''}`)}`

/** A change is skipped if it comes during another job, or if its own job's first pod died during the upgrade. */
const wasChangeSkipped = async (api: ClusterApi, release: ObjectName): Promise<boolean> =>
  (await api.list(jobPodsPathOf(release, await readHelmJob(api, release)), HelmPodSchema)).some(
    hasSkippedHelm,
  )

/**
 * Keeps a packaged chart upgradable, and repeats an upgrade that k3s skipped or Drover made fail. Resolves
 * with true if its HelmChart needed no change.
 */
export const shareWithHelm = async (
  host: HostWriter,
  { name, paths, settings }: Sharing,
): Promise<boolean> => {
  const release = { namespace: 'kube-system', name }
  const path = chartPathOf(release)
  const chart = await readObject(host, path, ChartSettingsSchema)
  if (chart === null) return true
  const api = createClusterApi(host)
  const patch = chartPatchOf(chart, settings)
  const revision = (await disown(host, paths)) ? await readFinishedRevision(api, release) : null
  if (revision === null) return false
  const wasSkipped = await wasChangeSkipped(api, release)
  const isUpgradable = canUpgrade(revision.labels['status'], wasSkipped)
  if (!isUpgradable && !(await forgetOwnFailure(host, api, revision))) return false
  // k3s starts a new job when the HelmChart changes, or when the old job is gone.
  if (patch !== null) await patchUnlessChanged(host, path, patch)
  else if (!isUpgradable || wasSkipped)
    await changeObject(host, {
      method: 'DELETE',
      path: `${helmJobPath(release)}?propagationPolicy=Background`,
    })
  return patch === null
}

/** Changes Traefik's HelmChart while its first job has installed nothing, as when it waits for the CRDs. */
export const prepareFirstRelease = async (host: HostWriter, hasUserValues: boolean): Promise<void> => {
  const release = { namespace: 'kube-system', name: 'traefik' }
  const api = createClusterApi(host)
  const chart = await readObject(host, chartPathOf(release), ChartSettingsSchema)
  const job = await readHelmJob(api, release)
  if (chart === null || job === null || hasJobCondition(job, 'Complete')) return
  if ((await readNewestRevision(api, release)) !== undefined) return
  // k3s starts the new job only once the old pod is gone, and that pod would use up its 30 s of grace.
  if (await patchUnlessChanged(host, chartPathOf(release), firstChartPatchOf(chart, hasUserValues)))
    await changeObject(host, {
      method: 'DELETE',
      path: `${jobPodsPathOf(release, job)}&gracePeriodSeconds=0`,
    })
}
