import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import { controllerIn, managerOf } from '../../core/kubernetes/ownership.ts'
import { parseWorkloadName, workloadOf } from '../../core/kubernetes/workload-pods.ts'
import {
  type ClaimWorkload,
  createsPodFor,
  SCALABLE_KINDS,
  ScalableSchema,
  workloadNameOf,
} from '../../core/volumes/claim-workloads.ts'
import {
  type ClaimPod,
  claimsPathOf,
  hasEnded,
  PvcSchema,
  STOPPED_LABEL,
  STOPPED_WORKLOAD_LISTS,
} from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { listScalable } from '../../host/read/scalable-workloads.ts'
import { hasStopRecord, recordStop } from '../volumes/stop-record.ts'
import { changeObject } from './admin-api.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import { listClaimPods } from '../volumes/claim-pods.ts'

// The original replica count is stored in a label on the workload, so that any server can start the workload
// again.

type ClaimUsers = { readonly pods: readonly ClaimPod[]; readonly workloads: readonly ClaimWorkload[] }

const listPathOf = (kind: string, namespace: string) =>
  `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s` as const

/**
 * Pods are listed after workloads, so that the list includes any pod that a controller created before it saw
 * the scale-down.
 */
const readUsers = async (host: HostReader, claim: ClaimRef): Promise<ClaimUsers> => {
  const all = await listScalable(host, `/apis/apps/v1/namespaces/${claim.namespace}`)
  const pods = (await listClaimPods(host, claim)).filter((pod) => !hasEnded(pod))
  const withPods = new Set(pods.map(workloadOf))
  return {
    pods,
    workloads: all.filter((one) => withPods.has(workloadNameOf(one)) || createsPodFor(one, claim)),
  }
}

const hasReplicas = ({ spec }: ClaimWorkload): boolean => spec.replicas > 0

const isStopped = ({ pods, workloads }: ClaimUsers): boolean =>
  pods.length === 0 &&
  workloads.every((one) => !hasReplicas(one) && one.status.observedGeneration >= one.metadata.generation)

const cannotStopError = (code: 'volume.workload' | 'volume.owner', reason: string): DroverError =>
  new DroverError(code, `${reason}: give the claim the mode dump or live, or stop it yourself for a move`)

const assertPodStoppable = (pod: ClaimPod): void => {
  const workload = workloadOf(pod)
  const { name } = pod.metadata
  // A pod that runs to completion, such as a Job's, may be gone at the next attempt.
  if (workload === null)
    throw cannotStopError(
      'volume.workload',
      `the pod ${name} belongs to no Deployment or StatefulSet, so it can't be stopped`,
    )
  if (!SCALABLE_KINDS.includes(parseWorkloadName(workload).kind))
    throw cannotStopError(
      'volume.owner',
      `the pod ${name} belongs to ${workload}, which would start it again`,
    )
}

/**
 * Throws if a workload can't safely be scaled to zero. Scaling is still attempted under an autoscaler or
 * GitOps tool, because these aren't owners and many of them leave zero replicas alone.
 */
const assertScalable = (workload: ClaimWorkload): void => {
  const name = workloadNameOf(workload)
  const owner = controllerIn(workload.metadata)
  if (owner !== undefined)
    throw cannotStopError('volume.owner', `${name} belongs to ${owner}, which would start it again`)
  if (workload.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete')
    throw cannotStopError('volume.workload', `${name} deletes its claims when it is scaled down`)
}

const scalingUndone = (workload: ClaimWorkload): DroverError =>
  new DroverError(
    'volume.owner',
    `${managerOf(workload.metadata, 'replicas') ?? 'something'} scaled ${workloadNameOf(workload)} up again: ` +
      'make it leave spec.replicas alone, or give the claim the mode dump or live',
  )

const moveOf = ({ claim, from, volume }: StepContext<'workload.stop'>['params']) =>
  from === undefined || volume === undefined ? null : { claim, from, volume }

export const workloadStopStep: StepModule<'workload.stop'> = {
  kind: 'workload.stop',
  check: async (host, { params, order }) => {
    const { claim } = params
    const move = moveOf(params)
    const pvc = move && (await readObject(host, `${claimsPathOf(claim.namespace)}/${claim.name}`, PvcSchema))
    if (pvc?.spec.volumeName !== move?.from)
      return blocked(
        'volume.workload',
        `${claimNameOf(claim)} has got another volume since its move was planned: run drover cancel ${String(order.run)}`,
      )
    return isStopped(await readUsers(host, claim)) && (move === null || (await hasStopRecord(host, move)))
      ? { is: 'satisfied', message: 'no pod or workload uses the claim' }
      : { is: 'needed', message: 'pods or workloads use the claim' }
  },
  apply: async (host, { params, reportProgress }) => {
    const { claim } = params
    const move = moveOf(params)
    const { pods, workloads } = await readUsers(host, claim)
    const running = workloads.filter(hasReplicas)
    for (const pod of pods) assertPodStoppable(pod)
    for (const workload of running) assertScalable(workload)
    for (const { kind, metadata, spec } of running)
      await changeObject(host, {
        method: 'PATCH',
        path: `${listPathOf(kind, metadata.namespace)}/${metadata.name}`,
        body: { metadata: { labels: { [STOPPED_LABEL]: String(spec.replicas) } }, spec: { replicas: 0 } },
      })
    reportProgress("waiting for the claim's pods to end")
    const until = (users: ClaimUsers): boolean => isStopped(users) || users.workloads.some(hasReplicas)
    await poll(host, { intervalMs: 500, retries: 600, until }, () => readUsers(host, claim))
    if (move !== null && isStopped(await readUsers(host, claim))) await recordStop(host, move)
    return null
  },
  verify: async (host, { params: { claim } }) => {
    const users = await readUsers(host, claim)
    if (isStopped(users)) return {}
    const restarted = users.workloads.find(hasReplicas)
    if (restarted !== undefined) throw scalingUndone(restarted)
    const [pod] = users.pods
    throw new DroverError(
      'volume.workload',
      pod === undefined
        ? `Kubernetes hasn't scaled down the workload of ${claimNameOf(claim)} after 5 min: check k3s on the servers`
        : `the pod ${pod.metadata.name} still uses ${claimNameOf(claim)} after 5 min: see kubectl describe pod -n ${claim.namespace} ${pod.metadata.name}`,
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
      // Keep the current replica count if somebody has scaled the workload up in the meantime.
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
