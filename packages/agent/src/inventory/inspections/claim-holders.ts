// Follows each claim to the objects whose deletion would delete it, and reports those from Drover's manifests.
import { k3sAddonName } from '@drover/protocol'
import type { InspectionParams, InspectionReport, ManifestObject } from '@drover/protocol/inspections'
import { claimNameOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { k3sManifestOf, OwnedMetadataSchema, ownerPodOf } from '../../core/kubernetes/ownership.ts'
import { claimPathOf, PvcSchema, PvSchema, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { HelmChartSchema, releaseOf } from '../../host/read/addons/helm.ts'
import { helmChartNameOf } from '../../host/read/addons/removal.ts'
import { belongsToRelease } from '../../host/read/addons/workloads.ts'
import { findObjectPath } from '../../host/read/custom-owner.ts'

type Path = `/${string}`

const ObjectSchema = z.object({ kind: z.string(), metadata: OwnedMetadataSchema })
type KubeObject = z.infer<typeof ObjectSchema>

/** `charts` has the cluster's HelmCharts, from which k3s installs and uninstalls releases. */
type Sources = { readonly api: ClusterApi; readonly charts: readonly z.infer<typeof HelmChartSchema>[] }

const helmChartPath = ({ namespace, name }: { readonly namespace: string; readonly name: string }): Path =>
  `/apis/helm.cattle.io/v1/namespaces/${namespace}/helmcharts/${name}`

/** Returns the path of a custom resource's definition. A built-in kind has none there. */
const definitionPathsOf = (path: Path): readonly Path[] => {
  const [, group, plural] = /^\/apis\/([^/]+\.[^/]+)\/.*\/([^/]+)\/[^/]+$/.exec(path) ?? []
  return group === undefined
    ? []
    : [`/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.${group}`]
}

/** An object goes with its owners, its namespace, its definition, and its release unless Helm is to keep it. */
const holderPathsOf = async (
  { api, charts }: Sources,
  path: Path,
  { metadata }: KubeObject,
): Promise<readonly Path[]> => {
  const { namespace, ownerReferences, annotations } = metadata
  const owners = await Promise.all(
    ownerReferences.map((owner) => findObjectPath(api, owner.apiVersion, { ...owner, namespace })),
  )
  const releases =
    annotations['helm.sh/resource-policy'] === 'keep'
      ? []
      : charts.filter((chart) => belongsToRelease(metadata, releaseOf(chart)))
  return [
    ...owners.filter((owner) => owner !== null),
    ...(namespace === '' ? [] : [`/api/v1/namespaces/${namespace}` as const]),
    ...definitionPathsOf(path),
    ...releases.map((chart) => helmChartPath(chart.metadata)),
  ]
}

const readWithHolders = async (sources: Sources, first: readonly Path[]): Promise<readonly KubeObject[]> => {
  const objects: KubeObject[] = []
  const paths = new Set(first)
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    const object = await sources.api.object(path, ObjectSchema)
    if (object === null) continue
    objects.push(object)
    for (const holder of await holderPathsOf(sources, path, object)) paths.add(holder)
  }
  return objects
}

const inFiles = (objects: readonly KubeObject[], files: readonly string[]): ManifestObject[] =>
  objects.flatMap(({ kind, metadata }) => {
    const file = files.find((one) => k3sAddonName(one) === k3sManifestOf(metadata))
    return file === undefined ? [] : [{ file, kind, namespace: metadata.namespace, name: metadata.name }]
  })

export const inspectClaimHolders = async (
  host: HostReader,
  { files }: InspectionParams<'claim-holders'>,
): Promise<InspectionReport<'claim-holders'>> => {
  const api = createClusterApi(host)
  const [pvcs, pvs, charts] = await Promise.all([
    api.list('/api/v1/persistentvolumeclaims', PvcSchema.extend({ metadata: OwnedMetadataSchema })),
    api.list(VOLUMES_PATH, PvSchema),
    api.list('/apis/helm.cattle.io/v1/helmcharts', HelmChartSchema),
  ])
  const onLonghorn = new Set(
    pvs.filter(({ spec }) => spec.csi?.driver === 'driver.longhorn.io').map(({ metadata }) => metadata.name),
  )
  const claims: InspectionReport<'claim-holders'>['claims'] = []
  for (const { metadata, spec } of pvcs) {
    // An unbound claim has no data, and one that a pod owns is as short-lived as an emptyDir.
    if (spec.volumeName === '' || ownerPodOf(metadata) !== undefined) continue
    const objects = await readWithHolders({ api, charts }, [
      claimPathOf(metadata),
      `${VOLUMES_PATH}/${spec.volumeName}`,
      ...(onLonghorn.has(spec.volumeName) ? [helmChartPath(helmChartNameOf('longhorn'))] : []),
    ])
    const holders = inFiles(objects, files)
    if (holders.length > 0) claims.push({ claim: claimNameOf(metadata), holders })
  }
  return { claims }
}
