import type { ClaimUse, InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { claimNameOf, type ClaimRef, MAX_MANIFEST_CHARS } from '@drover/protocol/volumes'
import * as z from 'zod'
import { OwnedMetadataSchema, ownerPodOf } from '../../core/kubernetes/ownership.ts'
import {
  ClaimManifestSchema,
  manifestForBackup,
  volumeNameManagerOf,
} from '../../core/volumes/claim-manifest.ts'
import { findClaimUsers, isJobPod, type NamespaceObjects } from '../../core/volumes/claim-users.ts'
import { claimPathOf } from '../../core/volumes/claims.ts'
import { findHostTies, TargetNodeSchema } from '../../core/volumes/host-ties.ts'
import { findStopObstacle, objectsToStop } from '../../core/volumes/stop-obstacle.ts'
import type { HostReader } from '../../host/host.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readNamespaceObjects } from '../../host/read/claim-users.ts'
import { takeFitting } from './report-budget.ts'

const MAX_LISTED = 20

export const inspectClaimManifest = async (
  host: HostReader,
  { claim }: InspectionParams<'claim-manifest'>,
): Promise<InspectionReport<'claim-manifest'>> => {
  const manifest = await createClusterApi(host).object(claimPathOf(claim), ClaimManifestSchema)
  if (manifest === null) return null
  const json = JSON.stringify(manifestForBackup(manifest))
  return json.length > MAX_MANIFEST_CHARS ? null : { json, volumeNameManager: volumeNameManagerOf(manifest) }
}

const describeUse = async (
  api: ClusterApi,
  objects: NamespaceObjects,
  { claim, node }: { readonly claim: ClaimRef; readonly node: string },
): Promise<ClaimUse> => {
  const users = findClaimUsers(objects, claim)
  const { pods, workloads } = objectsToStop(objects, claim)
  const manifest = await api.object(claimPathOf(claim), ClaimManifestSchema)
  const owned = await api.object(claimPathOf(claim), z.object({ metadata: OwnedMetadataSchema }))
  const target = await api.object(`/api/v1/nodes/${node}`, TargetNodeSchema)
  return {
    claim: claimNameOf(claim),
    // A plan warns of the users that a tool would start again.
    users: users
      .toSorted((a, b) => Number(b.gitOpsTool !== null) - Number(a.gitOpsTool !== null))
      .slice(0, MAX_LISTED)
      .map(({ name, gitOpsTool }) => ({ name, gitOpsTool: gitOpsTool?.slice(0, 400) ?? null })),
    // The stop waits for Jobs.
    stopObstacle:
      findStopObstacle({ workloads, pods: pods.filter((pod) => !isJobPod(pod)) })?.reason.slice(0, 800) ??
      null,
    ownerPod: (owned && ownerPodOf(owned.metadata)) ?? null,
    volumeNameManager: manifest && volumeNameManagerOf(manifest),
    ties: target === null ? [] : users.flatMap((user) => findHostTies(user, target)).slice(0, MAX_LISTED),
  }
}

export const inspectClaimUsers = async (
  host: HostReader,
  { claims }: InspectionParams<'claim-users'>,
): Promise<InspectionReport<'claim-users'>> => {
  const api = createClusterApi(host)
  const uses: ClaimUse[] = []
  for (const [namespace, own] of Map.groupBy(claims, ({ claim }) => claim.namespace)) {
    const objects = await readNamespaceObjects(host, namespace)
    for (const one of own) uses.push(await describeUse(api, objects, one))
  }
  return { claims: takeFitting(uses) }
}
