import { posix } from 'node:path'
import { type InspectionParams, type InspectionReport, MAX_REPORT_BYTES } from '@drover/protocol/inspections'
import { claimNameOf } from '@drover/protocol/volumes'
import { LonghornReplicaSchema } from '../../core/kubernetes/longhorn.ts'
import { PlacedPodSchema, PlacementNodeSchema } from '../../core/kubernetes/placement.ts'
import { BoundVolumeSchema, findVolumeHomes } from '../../core/kubernetes/volume-homes.ts'
import { placeClaimGroups } from '../../core/volumes/claim-groups.ts'
import {
  describeClaim,
  PvcSchema,
  PvSchema,
  STOPPED_QUERY,
  VOLUMES_PATH,
  WritingPodSchema,
} from '../../core/volumes/claims.ts'
import { findOtherFiles, type VolumeFile } from '../../core/volumes/other-files.ts'
import { findPodMount } from '../../core/volumes/pod-mounts.ts'
import { planShadow } from '../../core/volumes/shadow-plan.ts'
import { describeStorage, isOnLonghorn } from '../../core/volumes/volume-storage.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { databaseOf } from '../../host/read/database-files.ts'
import { LONGHORN_API } from '../../host/read/longhorn.ts'
import { listWorkloads } from '../../host/read/scalable-workloads.ts'
import { surveyVolume } from '../../host/read/survey-volume.ts'
import { resolveVolumeFolder } from '../../host/read/volume-folder.ts'
import { resolveMount } from '../../host/read/volume-mount.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'

export const inspectClaims = async (
  host: HostReader,
  { after, only, sources }: InspectionParams<'claims'>,
): Promise<InspectionReport<'claims'>> => {
  const api = createClusterApi(host)
  const scope = only === null ? '/api/v1' : (`/api/v1/namespaces/${only.namespace}` as const)
  const query = only === null ? '' : `fieldSelector=metadata.name%3D${only.name}`
  const [pvcs, pvs, pods, nodes, stopped] = await Promise.all([
    api.list(`${scope}/persistentvolumeclaims?${query}`, PvcSchema),
    api.list(`${VOLUMES_PATH}`, PvSchema),
    api.list(`${scope}/pods`, WritingPodSchema),
    api.metadata('/api/v1/nodes'),
    listWorkloads(host, { query: STOPPED_QUERY }),
  ])
  const volumes = new Map(pvs.map((pv) => [pv.metadata.name, pv]))
  const replicas =
    sources && pvs.some(isOnLonghorn) ? await api.list(`${LONGHORN_API}/replicas`, LonghornReplicaSchema) : []
  const all = pvcs
    .filter(({ metadata }) => claimNameOf(metadata) > after)
    .toSorted((a, b) => (claimNameOf(a.metadata) < claimNameOf(b.metadata) ? -1 : 1))
    .map((pvc) => {
      const pv = pvc.status.phase === 'Bound' ? volumes.get(pvc.spec.volumeName) : undefined
      const claim = describeClaim(pvc, pv, { pods, nodes })
      if (sources === undefined || pv === undefined || claim.volume === null) return claim
      return { ...claim, volume: { ...claim.volume, ...describeStorage(pv, replicas) } }
    })
  let bytes = 100
  const claims = all.filter(
    (claim) => (bytes += Buffer.byteLength(JSON.stringify(claim)) + 1) <= MAX_REPORT_BYTES,
  )
  return { claims, hasMore: claims.length < all.length, hasStopped: stopped.length > 0 }
}

export const inspectClaimPods = async (
  host: HostReader,
  params: InspectionParams<'claim-pods'>,
): Promise<InspectionReport<'claim-pods'>> => {
  const api = createClusterApi(host)
  const [pods, nodes, volumes, workloads] = await Promise.all([
    api.list(`/api/v1/pods?${runningPodsQuery()}`, PlacedPodSchema),
    api.list('/api/v1/nodes', PlacementNodeSchema),
    api.list(`${VOLUMES_PATH}`, BoundVolumeSchema),
    listWorkloads(host),
  ])
  const localClaims = new Set(findVolumeHomes({ pods, nodes, volumes, longhorn: [] }).map(({ name }) => name))
  // A volume whose Node is gone has no home.
  for (const claim of params.claims) localClaims.add(claim)
  return { groups: placeClaimGroups({ pods, nodes, workloads, localClaims }, params) }
}

export const inspectVolumeFolders = async (
  host: HostReader,
  { paths }: InspectionParams<'volume-folders'>,
): Promise<InspectionReport<'volume-folders'>> => {
  // A path that can't be examined isn't missing, and its backup will say what is wrong with it.
  const exists = async (path: string): Promise<boolean> =>
    host.files.has(absolutePath(posix.resolve('/', path)))
  const found = await Promise.all(paths.map((path) => exists(path).catch(() => true)))
  return { missing: found.flatMap((isThere, at) => (isThere ? [] : [at])) }
}

export const inspectVolumeRoom = async (
  { files }: HostReader,
  { storage }: InspectionParams<'volume-room'>,
): Promise<InspectionReport<'volume-room'>> => {
  const folder = absolutePath(posix.resolve('/', storage))
  return { freeBytes: await files.freeBytes(folder), diskBytes: await files.diskBytes(folder) }
}

/** The coordinator waits only so long for an inspection. */
const MEASURE_LIMIT_MS = 15_000
const MAX_LISTED_FILES = 300_000

export const inspectVolumeSize = async (
  host: HostReader,
  volume: InspectionParams<'volume-size'>,
): Promise<InspectionReport<'volume-size'>> => {
  const deadline = performance.now() + MEASURE_LIMIT_MS
  const path =
    'mount' in volume
      ? await resolveMount(host, (points) => findPodMount(points, volume.mount))
      : await resolveVolumeFolder(host, volume)
  const survey = await surveyVolume(host, path, { omit: volume.omit, deadline })
  return { bytes: Math.floor(planShadow(survey, []).totalBytes) }
}

export const inspectOtherFiles = async (
  host: HostReader,
  folder: InspectionParams<'other-files'>,
): Promise<InspectionReport<'other-files'>> => {
  const deadline = performance.now() + MEASURE_LIMIT_MS
  const files: VolumeFile[] = []
  await host.files.search(await resolveVolumeFolder(host, folder), (file) => {
    const path = Buffer.from(file.path, 'latin1').toString()
    files.push({ path, bytes: file.bytes, database: databaseOf(file) })
    return performance.now() < deadline && files.length < MAX_LISTED_FILES ? null : 'enough'
  })
  return findOtherFiles(files)
}
