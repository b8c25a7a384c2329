import * as z from 'zod'
import {
  type InspectionParams,
  type InspectionReport,
  MAX_API_NAME_LENGTH,
  MAX_API_USES,
  MAX_UNREAD_RELEASES,
} from '@drover/protocol/inspections'
import { deprecatedRequestsIn, objectsInManifest } from '../../core/kubernetes/api-use.ts'
import { MetadataSchema } from '../../core/kubernetes/workload.ts'
import type { HostReader } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { createClusterApi, labelQuery } from '../../host/read/addons/cluster-api.ts'
import { listDeployedRevisions, readRevisionRecord } from '../../host/read/addons/helm.ts'
import { listObjects, readObject } from '../../host/read/kube-objects.ts'

const shorten = (name: string): string => name.replaceAll(/[^ -~]|["\\]/g, '?').slice(0, MAX_API_NAME_LENGTH)

/**
 * Reports the objects in the cluster's Helm releases that use the given APIs. No other content of a release
 * leaves the host.
 */
export const inspectHelmObjects = async (
  host: HostReader,
  { apis }: InspectionParams<'helm-objects'>,
): Promise<InspectionReport<'helm-objects'>> => {
  const found: {
    readonly rank: number
    readonly object: InspectionReport<'helm-objects'>['objects'][number]
  }[] = []
  const unread: string[] = []
  for (const revision of await listDeployedRevisions(createClusterApi(host))) {
    const namespace = revision.namespace
    const release = shorten(revision.labels['name'] ?? revision.name)
    // Use a new client for each release, because a client caches its responses and all releases together may
    // not fit into memory.
    const record = await readRevisionRecord(createClusterApi(host), revision)
    if (record === null) unread.push(shorten(`${namespace}/${release}`))
    const objects = objectsInManifest(record?.manifest ?? '').filter(({ apiVersion, kind }) =>
      apis.some(
        (api) => api.apiVersion === apiVersion && (api.kinds.length === 0 || api.kinds.includes(kind)),
      ),
    )
    for (const [rank, { apiVersion, kind, name }] of objects.entries())
      found.push({
        rank,
        object: { namespace, release, apiVersion, kind: shorten(kind), name: shorten(name) },
      })
  }
  return {
    objects: found
      .toSorted((a, b) => a.rank - b.rank)
      .slice(0, MAX_API_USES)
      .map(({ object }) => object),
    omitted: Math.max(0, found.length - MAX_API_USES),
    unread: unread.slice(0, MAX_UNREAD_RELEASES),
  }
}

/** Reports the deprecated APIs that this server's API has been asked for. */
export const inspectDeprecatedRequests = async (
  host: HostReader,
): Promise<InspectionReport<'deprecated-requests'>> => {
  const response = await host.kube.metrics()
  if (response?.status !== 200) throw new ApiUnavailableError("the Kubernetes API doesn't return its metrics")
  // Custom resources are in the metric too, but no Kubernetes release removes them, so they go last.
  const requests = deprecatedRequestsIn(response.body)
    .toSorted((a, b) => Number(a.removedIn === '') - Number(b.removedIn === ''))
    .slice(0, MAX_API_USES)
    .map((one) => ({ ...one, apiVersion: shorten(one.apiVersion), resource: shorten(one.resource) }))
  return { requests }
}

const ObjectSchema = z.lazy(() => z.object({ metadata: MetadataSchema }))
const CrdSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z.object({
      group: z.string(),
      names: z.object({ plural: z.string() }),
      versions: z.array(z.object({ name: z.string(), served: z.boolean() })),
    }),
  }),
)

/** Traefik's chart creates its own objects again, such as the route to its dashboard. */
const NOT_FROM_TRAEFIK = 'app.kubernetes.io/instance!=traefik-kube-system'

export const inspectCrdUse = async (
  host: HostReader,
  { names }: InspectionParams<'crd-use'>,
): Promise<InspectionReport<'crd-use'>> => {
  const crds: InspectionReport<'crd-use'>['crds'] = []
  for (const name of names) {
    const crd = await readObject(
      host,
      `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}`,
      CrdSchema,
    )
    const version = crd?.spec.versions.find(({ served }) => served)?.name
    if (crd === null || version === undefined) continue
    const { metadata, spec } = crd
    const path =
      `/apis/${spec.group}/${version}/${spec.names.plural}?${labelQuery(NOT_FROM_TRAEFIK)}` as const
    const objects = await listObjects(host, path, ObjectSchema)
    const first = objects[0]?.metadata
    crds.push({
      name,
      release: shorten(metadata.annotations['meta.helm.sh/release-name'] ?? ''),
      isKept: metadata.annotations['helm.sh/resource-policy'] === 'keep',
      count: objects.length,
      first: shorten([first?.namespace, first?.name].filter(Boolean).join('/')),
    })
  }
  return { crds }
}
