import { type ClaimWorkload, SCALABLE_KINDS, ScalableSchema } from '../../core/volumes/claim-workloads.ts'
import type { HostReader } from '../host.ts'
import { createClusterApi } from './addons/cluster-api.ts'

export const listScalable = async (
  host: HostReader,
  scope: `/apis/apps/v1${string}`,
): Promise<readonly ClaimWorkload[]> => {
  const api = createClusterApi(host)
  const lists = SCALABLE_KINDS.map(async (kind) =>
    (await api.list(`${scope}/${kind.toLowerCase()}s`, ScalableSchema)).map((one) => ({ kind, ...one })),
  )
  return (await Promise.all(lists)).flat()
}
