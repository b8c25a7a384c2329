import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import { managerOf } from '../../core/kubernetes/ownership.ts'
import { isJobPod, type NamespaceObjects } from '../../core/volumes/claim-users.ts'
import { type ClaimWorkload, isCronJob, workloadNameOf } from '../../core/volumes/claim-workloads.ts'
import { claimPathOf, PvcSchema, STOPPED_LABEL } from '../../core/volumes/claims.ts'
import { findStopObstacle, hasReplicas, objectsToStop } from '../../core/volumes/stop-obstacle.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readNamespaceObjects } from '../../host/read/claim-users.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { workloadPathOf } from '../../host/read/scalable-workloads.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import { hasStopRecord, recordStop } from '../volumes/stop-record.ts'
import { changeObject } from './admin-api.ts'

// The original replica count is stored in a label on the workload, so that any server can start the workload
// again.

type Context = StepContext<'workload.stop'>
type Move = { readonly claim: ClaimRef; readonly from: string; readonly volume: string }

const MAX_JOB_SECONDS = 240

const moveOf = ({ claim, from, volume }: Context['params']): Move | null =>
  from === undefined || volume === undefined ? null : { claim, from, volume }

/** A backup leaves CronJobs alone, because it loses no write if one of them runs. */
const readUsers = async (host: HostReader, { params }: Context): Promise<NamespaceObjects> => {
  const { pods, workloads } = objectsToStop(
    await readNamespaceObjects(host, params.claim.namespace),
    params.claim,
  )
  return { pods, workloads: workloads.filter((one) => moveOf(params) !== null || !isCronJob(one)) }
}

const isStopped = ({ pods, workloads }: NamespaceObjects): boolean =>
  pods.length === 0 &&
  workloads.every((one) => !hasReplicas(one) && one.status.observedGeneration >= one.metadata.generation)

const stop = async (host: HostWriter, workloads: readonly ClaimWorkload[]): Promise<void> => {
  for (const workload of workloads.filter(hasReplicas))
    await changeObject(host, {
      method: 'PATCH',
      path: workloadPathOf(workload),
      body: {
        metadata: { labels: { [STOPPED_LABEL]: String(workload.spec.replicas) } },
        spec: isCronJob(workload) ? { suspend: true } : { replicas: 0 },
      },
    })
}

/** Suspends the claim's CronJobs, and lets its Jobs finish while the other workloads still run. */
const finishJobs = async (host: HostWriter, context: Context): Promise<void> => {
  await stop(host, (await readUsers(host, context)).workloads.filter(isCronJob))
  await poll(host, { intervalMs: 1000, retries: MAX_JOB_SECONDS }, async () => {
    const pod = (await readUsers(host, context)).pods.find(isJobPod)
    if (pod !== undefined) context.reportProgress(`waiting for the Job's pod ${pod.metadata.name} to finish`)
    return pod === undefined
  })
}

const scalingUndone = (workload: ClaimWorkload): DroverError => {
  const [field, verb] = isCronJob(workload) ? ['suspend', 'resumed'] : ['replicas', 'scaled']
  return new DroverError(
    'volume.owner',
    `${managerOf(workload.metadata, field) ?? 'something'} ${verb} ${workloadNameOf(workload)} ${isCronJob(workload) ? 'again' : 'up again'}: ` +
      `make it leave spec.${field} alone, or give the claim the mode dump or live`,
  )
}

export const workloadStopStep: StepModule<'workload.stop'> = {
  check: async (host, context) => {
    const { params, order } = context
    const move = moveOf(params)
    const pvc = move && (await readObject(host, claimPathOf(params.claim), PvcSchema))
    if (pvc?.spec.volumeName !== move?.from)
      return blocked(
        'volume.workload',
        `${claimNameOf(params.claim)} has got another volume since its move was planned: run drover cancel ${String(order.run)}`,
      )
    return isStopped(await readUsers(host, context)) && (move === null || (await hasStopRecord(host, move)))
      ? { is: 'satisfied', message: 'no pod or workload uses the claim' }
      : { is: 'needed', message: 'pods or workloads use the claim' }
  },
  apply: async (host, context) => {
    const move = moveOf(context.params)
    if (move !== null) await finishJobs(host, context)
    const users = await readUsers(host, context)
    const obstacle = findStopObstacle(users)
    if (obstacle !== undefined)
      throw new DroverError(
        obstacle.code,
        `${obstacle.reason}: give the claim the mode dump or live, or stop it yourself for a move`,
      )
    await stop(host, users.workloads)
    context.reportProgress("waiting for the claim's pods to end")
    const until = (left: NamespaceObjects): boolean => isStopped(left) || left.workloads.some(hasReplicas)
    await poll(host, { intervalMs: 500, retries: 600, until }, () => readUsers(host, context))
    if (move !== null && isStopped(await readUsers(host, context))) await recordStop(host, move)
    return null
  },
  verify: async (host, context) => {
    const { claim } = context.params
    const users = await readUsers(host, context)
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
