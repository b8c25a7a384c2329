import { IGNORE_HEALTH_LABEL } from '@drover/protocol/health'
import type { InspectionReport } from '@drover/protocol/inspections'
import * as z from 'zod'
import { podCountsOf, ScaledWorkloadSchema, workloadsPathOf } from '../../core/applications/workloads.ts'
import { LonghornVolumeSchema } from '../../core/kubernetes/longhorn.ts'
import { type Metadata, MetadataSchema, WORKLOAD_KINDS } from '../../core/kubernetes/workload.ts'
import type { HostReader } from '../../host/host.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { LONGHORN_API } from '../../host/read/longhorn.ts'
import { takeFitting } from './report-budget.ts'

type Item = InspectionReport<'workloads'>['items'][number]

const ClaimSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({ volumeName: z.string().default('') }),
  status: z.object({ phase: z.string().default('Pending') }).prefault({}),
})

const identityOf = ({ namespace, name, labels }: Metadata) => ({
  namespace,
  name,
  isExempt: labels[IGNORE_HEALTH_LABEL] === 'true',
})

const listClaims = async (api: ClusterApi): Promise<readonly Item[]> => {
  const volumes = await api.list(`${LONGHORN_API}/volumes`, LonghornVolumeSchema)
  const robustness = new Map(volumes.map(({ metadata, status }) => [metadata.name, status?.robustness]))
  return (await api.list('/api/v1/persistentvolumeclaims', ClaimSchema)).map(({ metadata, spec, status }) => {
    const own = robustness.get(spec.volumeName) ?? ''
    const state = ['healthy', 'degraded', 'faulted'].includes(own) ? own : status.phase
    const isComplete = state === 'healthy' || state === 'Bound'
    return { ...identityOf(metadata), isExempt: false, kind: 'Volume', state, isComplete }
  })
}

/** Lists all workloads and claims, the incomplete ones first. */
export const inspectWorkloads = async (host: HostReader): Promise<InspectionReport<'workloads'>> => {
  const api = createClusterApi(host)
  const all: Item[] = []
  for (const kind of WORKLOAD_KINDS)
    for (const workload of await api.list(workloadsPathOf(kind), ScaledWorkloadSchema)) {
      const { ready, wanted } = podCountsOf(kind, workload)
      const state = `${String(ready)}/${String(wanted)} ready`
      all.push({ ...identityOf(workload.metadata), kind, state, isComplete: ready >= wanted })
    }
  all.push(...(await listClaims(api)))
  const items = takeFitting(
    all.toSorted(
      (a, b) => Number(a.isComplete) - Number(b.isComplete) || a.namespace.localeCompare(b.namespace),
    ),
  )
  return { items, omitted: all.length - items.length }
}
