// Reports the claims that would be deleted with an object of Drover's manifests.
import { k3sAddonName } from '@drover/protocol'
import type { InspectionParams, InspectionReport, ManifestObject } from '@drover/protocol/inspections'
import { k3sManifestOf } from '../../core/kubernetes/ownership.ts'
import type { HostReader } from '../../host/host.ts'
import { type Holder, listHelmCharts, readHeldClaims } from '../../host/read/addons/claim-holders.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'

export const inspectClaimHolders = async (
  host: HostReader,
  { files }: InspectionParams<'claim-holders'>,
): Promise<InspectionReport<'claim-holders'>> => {
  const api = createClusterApi(host)
  const claims = await readHeldClaims({ api, charts: await listHelmCharts(api) })
  return {
    claims: claims
      .map(({ claim, holders }) => ({ claim, holders: inFiles(holders, files) }))
      .filter(({ holders }) => holders.length > 0),
  }
}

const inFiles = (objects: readonly Holder[], files: readonly string[]): ManifestObject[] =>
  objects.flatMap(({ kind, metadata }) => {
    const file = files.find((one) => k3sAddonName(one) === k3sManifestOf(metadata))
    return file === undefined ? [] : [{ file, kind, namespace: metadata.namespace, name: metadata.name }]
  })
