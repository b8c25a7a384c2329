import * as z from 'zod'
import type { ClusterApi } from './cluster-api.ts'
import { belongsToRelease, listReleaseWorkloads, type ObjectName, workloadPathOf } from './workloads.ts'

const VolumesSchema = z.lazy(() =>
  z.array(z.object({ persistentVolumeClaim: z.object({}).optional() })).default([]),
)

const StorageSchema = z.lazy(() =>
  z.object({
    spec: z.object({
      volumeClaimTemplates: z.array(z.object({})).default([]),
      template: z.object({ spec: z.object({ volumes: VolumesSchema }) }),
    }),
  }),
)

/** True if a release has created a claim, also through a StatefulSet or an operator, or mounts one. */
export const hasClaim = async (api: ClusterApi, release: ObjectName): Promise<boolean> => {
  const claims = await api.metadata(`/api/v1/namespaces/${release.namespace}/persistentvolumeclaims`)
  const isOwn = claims.some(
    (claim) =>
      belongsToRelease(claim, release) || claim.labels['app.kubernetes.io/instance'] === release.name,
  )
  if (isOwn) return true
  for (const workload of await listReleaseWorkloads(api, release)) {
    const { spec } = (await api.object(workloadPathOf(workload), StorageSchema)) ?? {}
    const mounted = spec?.template.spec.volumes.filter((one) => one.persistentVolumeClaim !== undefined)
    if ([...(mounted ?? []), ...(spec?.volumeClaimTemplates ?? [])].length > 0) return true
  }
  return false
}
