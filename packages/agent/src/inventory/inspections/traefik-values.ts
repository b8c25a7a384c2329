import { findDroppedValues, type InspectionParams, type InspectionReport } from '@drover/protocol/inspections'
import * as z from 'zod'
import type { HostReader } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readNewestRevision, readRevisionRecord } from '../../host/read/addons/helm.ts'

const RELEASE = { namespace: 'kube-system', name: 'traefik' }
const CONFIG_PATH = '/apis/helm.cattle.io/v1/namespaces/kube-system/helmchartconfigs/traefik'

const ConfigSchema = z.object({
  spec: z
    .object({
      valuesContent: z.string().default(''),
      values: z.record(z.string(), z.unknown()).default({}),
      valuesSecrets: z.array(z.unknown()).default([]),
    })
    .prefault({}),
})

/** Reads the values from Helm's record, which has them merged and as JSON, also those from Secrets. */
export const inspectTraefikValues = async (
  host: HostReader,
  { moves }: InspectionParams<'traefik-values'>,
): Promise<InspectionReport<'traefik-values'>> => {
  const api = createClusterApi(host)
  const { spec } = (await api.object(CONFIG_PATH, ConfigSchema)) ?? ConfigSchema.parse({})
  const isConfigured =
    spec.valuesContent.trim() !== '' || Object.keys(spec.values).length > 0 || spec.valuesSecrets.length > 0
  if (!isConfigured || moves.length === 0) return { isConfigured, dropped: [] }
  const revision = await readNewestRevision(api, RELEASE)
  if (revision === undefined) throw new Error("Helm hasn't installed Traefik yet")
  const record = await readRevisionRecord(api, revision)
  if (record === null) throw new Error("Helm's record of Traefik can't be decoded")
  return { isConfigured, dropped: findDroppedValues([record.config], moves) }
}
