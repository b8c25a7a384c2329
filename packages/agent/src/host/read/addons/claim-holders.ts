// Follows each claim to the objects whose deletion would delete it.
import { claimNameOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { objectsInManifest } from '../../../core/kubernetes/api-use.ts'
import { OwnedMetadataSchema, ownerPodOf } from '../../../core/kubernetes/ownership.ts'
import { claimPathOf, PvcSchema, PvSchema, VOLUMES_PATH } from '../../../core/volumes/claims.ts'
import { findObjectPath } from '../custom-owner.ts'
import type { ClusterApi } from './cluster-api.ts'
import { type HelmChart, HelmChartSchema, readNewestRevision, readRevisionRecord, releaseOf } from './helm.ts'
import { helmChartNameOf } from './removal.ts'
import { belongsToRelease, type ObjectName } from './workloads.ts'

type Path = `/${string}`

/** With the value `keep`, Helm leaves an object in place when its chart no longer renders it. */
export const RESOURCE_POLICY = 'helm.sh/resource-policy'
/** Marks an object whose resource policy is from Drover, and not from its chart. */
export const KEPT_BY_DROVER = 'drover.io/kept'

const ObjectSchema = z.object({ kind: z.string(), metadata: OwnedMetadataSchema })
export type Holder = z.infer<typeof ObjectSchema> & { readonly path: Path }

/** The holders of a claim include the claim itself, and its volume. */
export type HeldClaim = { readonly claim: string; readonly holders: readonly Holder[] }

/** `charts` has the cluster's HelmCharts, from which k3s installs and uninstalls releases. */
type Sources = { readonly api: ClusterApi; readonly charts: readonly HelmChart[] }

export const listHelmCharts = (api: ClusterApi): Promise<readonly HelmChart[]> =>
  api.list('/apis/helm.cattle.io/v1/helmcharts', HelmChartSchema)

/** Returns the claims that have data, each with its holders. */
export const readHeldClaims = async (sources: Sources): Promise<readonly HeldClaim[]> => {
  const { api } = sources
  const [pvcs, pvs] = await Promise.all([
    api.list('/api/v1/persistentvolumeclaims', PvcSchema.extend({ metadata: OwnedMetadataSchema })),
    api.list(VOLUMES_PATH, PvSchema),
  ])
  const onLonghorn = new Set(
    pvs.filter(({ spec }) => spec.csi?.driver === 'driver.longhorn.io').map(({ metadata }) => metadata.name),
  )
  const claims: HeldClaim[] = []
  for (const { metadata, spec } of pvcs) {
    // An unbound claim has no data, and one that a pod owns is as short-lived as an emptyDir.
    if (spec.volumeName === '' || ownerPodOf(metadata) !== undefined) continue
    const holders = await readWithHolders(sources, [
      claimPathOf(metadata),
      `${VOLUMES_PATH}/${spec.volumeName}`,
      ...(onLonghorn.has(spec.volumeName) ? [helmChartPath(helmChartNameOf('longhorn'))] : []),
    ])
    claims.push({ claim: claimNameOf(metadata), holders })
  }
  return claims
}

const readWithHolders = async (sources: Sources, first: readonly Path[]): Promise<readonly Holder[]> => {
  const holders: Holder[] = []
  const paths = new Set(first)
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    const object = await sources.api.object(path, ObjectSchema)
    if (object === null) continue
    const holder = { ...object, path }
    holders.push(holder)
    for (const next of await holderPathsOf(sources, holder)) paths.add(next)
  }
  return holders
}

/** An object goes with its owners, its namespace, its definition, and its release unless Helm is to keep it. */
const holderPathsOf = async ({ api, charts }: Sources, object: Holder): Promise<readonly Path[]> => {
  const { namespace, ownerReferences } = object.metadata
  const owners = await Promise.all(
    ownerReferences.map((owner) => findObjectPath(api, owner.apiVersion, { ...owner, namespace })),
  )
  const releases: Path[] = []
  for (const chart of charts.filter((one) => belongsToRelease(object.metadata, releaseOf(one))))
    if (!(await survivesUninstall(api, releaseOf(chart), object)))
      releases.push(helmChartPath(chart.metadata))
  return [
    ...owners.filter((owner) => owner !== null),
    ...(namespace === '' ? [] : [`/api/v1/namespaces/${namespace}` as const]),
    ...definitionPathsOf(object.path),
    ...releases,
  ]
}

const KEEP_POLICY = /helm\.sh\/resource-policy["']?\s*:\s*["']?keep\b/

/**
 * An upgrade reads an object's resource policy from the cluster, but an uninstall reads it from the release's
 * record. So a policy that was added later saves an object only once the chart no longer renders it.
 */
const survivesUninstall = async (
  api: ClusterApi,
  release: ObjectName,
  { kind, metadata: { name, annotations } }: Holder,
): Promise<boolean> => {
  if (annotations[RESOURCE_POLICY] !== 'keep') return false
  const revision = await readNewestRevision(api, release)
  const record = revision === undefined ? null : await readRevisionRecord(api, revision)
  if (record === null) return false
  // A document in which no object is recognised may have any.
  const mayRenderIt = (document: string): boolean =>
    document.includes(name) &&
    objectsInManifest(document).every(
      (one) => one.kind.endsWith('List') || (one.kind === kind && [name, ''].includes(one.name)),
    )
  return record.manifest
    .split(/^---.*$/m)
    .filter(mayRenderIt)
    .every((document) => annotations[KEPT_BY_DROVER] === undefined && KEEP_POLICY.test(document))
}

const helmChartPath = ({ namespace, name }: ObjectName): Path =>
  `/apis/helm.cattle.io/v1/namespaces/${namespace}/helmcharts/${name}`

/** Returns the path of a custom resource's definition. A built-in kind has none there. */
const definitionPathsOf = (path: Path): readonly Path[] => {
  const [, group, plural] = /^\/apis\/([^/]+\.[^/]+)\/.*\/([^/]+)\/[^/]+$/.exec(path) ?? []
  return group === undefined
    ? []
    : [`/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.${group}`]
}
