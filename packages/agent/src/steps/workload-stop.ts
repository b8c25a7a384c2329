import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import * as z from 'zod'
import { MetadataSchema } from '../core/kubernetes/workload.ts'
import { parseWorkloadName, workloadOf } from '../core/kubernetes/workload-pods.ts'
import { type ClaimPod, hasEnded, STOPPED_LABEL, STOPPED_WORKLOAD_LISTS } from '../core/volumes/claims.ts'
import type { HostReader } from '../host/host.ts'
import { poll } from '../host/poll.ts'
import { createClusterApi } from '../host/read/addons/cluster-api.ts'
import { changeObject, readObject } from './kubernetes/admin-api.ts'
import type { StepModule } from './shared/step.ts'
import { listClaimPods } from './volumes/claim-pods.ts'

// The number of replicas is kept on the workload itself, so that any server can start it again.

const ScalableSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({
    replicas: z.number().default(1),
    persistentVolumeClaimRetentionPolicy: z.object({ whenScaled: z.string().optional() }).optional(),
  }),
})

const runningPods = async (host: HostReader, claim: ClaimRef): Promise<readonly ClaimPod[]> =>
  (await listClaimPods(host, claim)).filter((pod) => !hasEnded(pod))

const unstoppable = (reason: string): DroverError =>
  new DroverError('volume.workload', `${reason}: give the claim the mode dump or live`)

/** Returns the path and the replicas of a pod's workload. Throws if it can't be scaled to zero safely. */
const readOwner = async (host: HostReader, pod: ClaimPod) => {
  const workload = workloadOf(pod) ?? ''
  const { kind, namespace, name } = parseWorkloadName(workload)
  if (kind !== 'Deployment' && kind !== 'StatefulSet')
    throw unstoppable(
      `the pod ${pod.metadata.name} belongs to no Deployment or StatefulSet, so it can't be stopped`,
    )
  const path = `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s/${name}` as const
  const { spec } = (await readObject(host, path, ScalableSchema)) ?? {}
  if (spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete')
    throw unstoppable(`${workload} deletes its claims when it is scaled down`)
  return [path, spec?.replicas ?? 0] as const
}

export const workloadStopStep: StepModule<'workload.stop'> = {
  kind: 'workload.stop',
  check: async (host, { params: { claim } }) =>
    (await runningPods(host, claim)).length === 0
      ? { is: 'satisfied', message: 'no pod uses the claim' }
      : { is: 'needed', message: 'pods use the claim' },
  apply: async (host, { params: { claim }, reportProgress }) => {
    const pods = await runningPods(host, claim)
    for (const [path, replicas] of new Map(await Promise.all(pods.map((pod) => readOwner(host, pod))))) {
      const body = { metadata: { labels: { [STOPPED_LABEL]: String(replicas) } }, spec: { replicas: 0 } }
      if (replicas > 0) await changeObject(host, { method: 'PATCH', path, body })
    }
    reportProgress("waiting for the claim's pods to end")
    await poll(
      host,
      { intervalMs: 500, retries: 600 },
      async () => (await runningPods(host, claim)).length === 0,
    )
    return null
  },
  verify: async (host, { params: { claim } }) => {
    const [pod] = await runningPods(host, claim)
    if (pod === undefined) return {}
    throw new DroverError(
      'volume.workload',
      `the pod ${pod.metadata.name} still uses ${claimNameOf(claim)} after 5 min`,
    )
  },
  undo: 'irreversible',
}

const listStopped = async (host: HostReader) => {
  const api = createClusterApi(host)
  const lists = STOPPED_WORKLOAD_LISTS.map(async ([kind, path]) =>
    (await api.list(path, ScalableSchema)).map((workload) => ({ kind, ...workload })),
  )
  return (await Promise.all(lists)).flat()
}

export const workloadStartStep: StepModule<'workload.start'> = {
  kind: 'workload.start',
  check: async (host) =>
    (await listStopped(host)).length === 0
      ? { is: 'satisfied', message: 'no workload is stopped' }
      : { is: 'needed', message: 'workloads are stopped' },
  apply: async (host) => {
    for (const { kind, metadata, spec } of await listStopped(host)) {
      // Somebody may have scaled it meanwhile.
      const replicas = spec.replicas > 0 ? spec.replicas : Number(metadata.labels[STOPPED_LABEL]) || 1
      await changeObject(host, {
        method: 'PATCH',
        path: `/apis/apps/v1/namespaces/${metadata.namespace}/${kind}/${metadata.name}`,
        body: { metadata: { labels: { [STOPPED_LABEL]: null } }, spec: { replicas } },
      })
    }
    return null
  },
  verify: async (host) => {
    const [left] = await listStopped(host)
    if (left === undefined) return {}
    throw new DroverError('volume.workload', `${claimNameOf(left.metadata)} is still stopped`)
  },
  undo: 'nothing-to-undo',
}
