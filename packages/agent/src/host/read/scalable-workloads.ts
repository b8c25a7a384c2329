import {
  type ClaimWorkload,
  CronJobSchema,
  SCALABLE_KINDS,
  ScalableSchema,
} from '../../core/volumes/claim-workloads.ts'
import type { HostReader } from '../host.ts'
import { createClusterApi } from './addons/cluster-api.ts'

const KINDS = [...SCALABLE_KINDS, 'CronJob']

const workloadListPathOf = (kind: string, namespace?: string) =>
  `/apis/${kind === 'CronJob' ? 'batch' : 'apps'}/v1${namespace === undefined ? '' : `/namespaces/${namespace}`}/${kind.toLowerCase()}s` as const

export const workloadPathOf = ({ kind, metadata }: ClaimWorkload) =>
  `${workloadListPathOf(kind, metadata.namespace)}/${metadata.name}` as const

/** Lists the Deployments, StatefulSets and CronJobs, by default of all namespaces. */
export const listWorkloads = async (
  host: HostReader,
  { namespace, query }: { readonly namespace?: string; readonly query?: string } = {},
): Promise<readonly ClaimWorkload[]> => {
  const api = createClusterApi(host)
  const lists = KINDS.map(async (kind) => {
    const path = `${workloadListPathOf(kind, namespace)}${query === undefined ? '' : `?${query}`}` as const
    if (kind === 'CronJob') return api.list(path, CronJobSchema)
    return (await api.list(path, ScalableSchema)).map((one) => ({ kind, ...one }))
  })
  return (await Promise.all(lists)).flat()
}
