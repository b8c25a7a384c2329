import { ADDON_CHARTS, k3sAddonName } from '@drover/protocol'
import * as z from 'zod'
import { type ClusterApi, labelQuery } from './cluster-api.ts'
import {
  hasJobCondition,
  type HelmChart,
  readHelmChart,
  readHelmJob,
  readJobTrouble,
  readNewestRevision,
  releaseOf,
} from './helm.ts'
import { hasPodEnded, isOnUnreachableNode, PodSchema } from './pods.ts'
import type { ObjectName } from './workloads.ts'

/** Returns the name of the HelmChart that Drover renders for an add-on. */
export const helmChartNameOf = (addon: string): ObjectName => ({
  namespace: 'kube-system',
  name: k3sAddonName(addon),
})

const uninstallProgress = async (api: ClusterApi, chart: HelmChart): Promise<string> => {
  const job = await readHelmJob(api, chart.metadata, 'delete')
  if (job !== null && hasJobCondition(job, 'Failed'))
    return `the job that uninstalls its chart has failed; to run it again: kubectl -n kube-system delete job ${job.metadata.name}`
  // k3s v1.36.2 can replace a finished job, and doubles its retry delay each time. Any change to the
  // HelmChart ends the delay.
  if (
    (job === null || hasJobCondition(job, 'Complete')) &&
    chart.metadata.deletionTimestamp !== undefined &&
    (await readNewestRevision(api, releaseOf(chart))) === undefined
  )
    return `Helm has uninstalled its chart, but k3s hasn't noticed yet; to make it check now: kubectl -n kube-system annotate helmchart ${chart.metadata.name} --overwrite retry=$(date +%s)`
  const trouble = job === null ? null : await readJobTrouble(api, job)
  return ['Helm is uninstalling its chart', ...Object.values(trouble ?? {})].join(': ')
}

/** Returns why the objects of an add-on whose manifest was emptied still exist, or null if they are gone. */
export const notRemovedReason = async (api: ClusterApi, addon: string): Promise<string | null> => {
  const chart = helmChartNameOf(addon)
  const remaining = await readHelmChart(api, chart)
  if (remaining !== null) return uninstallProgress(api, remaining)
  // Traefik's chart appends the namespace to the release's name.
  const instances = [
    chart.name,
    ...(addon === 'traefik' ? [`${chart.name}-${ADDON_CHARTS.traefik.space}`] : []),
  ]
  for (const instance of instances)
    for (const pod of await api.list(
      `/api/v1/pods?${labelQuery(`app.kubernetes.io/instance=${instance}`)}`,
      PodSchema,
    ))
      if (!hasPodEnded(pod) && !(await isOnUnreachableNode(api, pod)))
        return `pod ${pod.metadata.namespace}/${pod.metadata.name} is still there`
  return null
}

const SettingSchema = z.lazy(() => z.object({ value: z.string().default('') }))

/** True for a Longhorn that would refuse to be uninstalled, which would leave its release stuck half-way. */
export const isRemovalLocked = async (api: ClusterApi, addon: string): Promise<boolean> => {
  if (addon !== 'longhorn') return false
  const path =
    `/apis/longhorn.io/v1beta2/namespaces/${ADDON_CHARTS.longhorn.space}/settings/deleting-confirmation-flag` as const
  const setting = await api.object(path, SettingSchema)
  return setting !== null && setting.value !== 'true'
}
