import type { ClaimRef } from '@drover/protocol/volumes'
import { gitOpsToolOf } from '../kubernetes/ownership.ts'
import type { Container, FullPod, PodSpec } from '../kubernetes/pod-spec.ts'
import { controllerOf, podNameOf, workloadOf } from '../kubernetes/workload-pods.ts'
import {
  type ClaimWorkload,
  createsPodFor,
  isCronJob,
  podSpecFor,
  workloadNameOf,
} from './claim-workloads.ts'
import { hasEnded, usesClaim } from './claims.ts'

export type NamespaceObjects = {
  readonly workloads: readonly ClaimWorkload[]
  readonly pods: readonly FullPod[]
}

/** A workload with its pod template, or a pod whose controller has none that Drover knows. */
export type ClaimUser = {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly spec: PodSpec
  /** `idle`: it is scaled to zero. `job`: its pods run to completion. */
  readonly activity: 'running' | 'idle' | 'job'
  readonly gitOpsTool: string | null
}

export const isJobPod = (pod: FullPod): boolean => controllerOf(pod)?.kind === 'Job'

const userOfWorkload = (workload: ClaimWorkload, claim: ClaimRef): readonly ClaimUser[] => {
  const spec = podSpecFor(workload, claim)
  if (spec === undefined) return []
  const isRunning = createsPodFor(workload, claim)
  return [
    {
      name: workloadNameOf(workload),
      labels: workload.spec.template.metadata.labels,
      spec,
      activity: isCronJob(workload) ? 'job' : isRunning ? 'running' : 'idle',
      gitOpsTool: gitOpsToolOf(workload.metadata) ?? null,
    },
  ]
}

/** The scheduler has set a pod's `nodeName`, so it says nothing about the next pod. */
const userOfPod = (pod: FullPod): ClaimUser => ({
  name: workloadOf(pod) ?? `Pod ${podNameOf(pod)}`,
  labels: pod.metadata.labels,
  spec: { ...pod.spec, nodeName: undefined },
  activity: isJobPod(pod) ? 'job' : 'running',
  gitOpsTool: null,
})

export const findClaimUsers = (
  { workloads, pods }: NamespaceObjects,
  claim: ClaimRef,
): readonly ClaimUser[] => {
  const all = [
    ...workloads.flatMap((workload) => userOfWorkload(workload, claim)),
    ...pods.filter((pod) => usesClaim(pod, claim) && !hasEnded(pod)).map(userOfPod),
  ]
  return all.filter(({ name }, at) => all.findIndex((other) => other.name === name) === at)
}

export const volumeNamesFor = ({ volumes }: PodSpec, { name }: ClaimRef): readonly string[] =>
  volumes.filter((one) => one.persistentVolumeClaim?.claimName === name).map((one) => one.name)

/**
 * Returns the container in which a claim's command runs: the one with this name, or else the first that
 * mounts it.
 */
export const commandContainerOf = (
  spec: PodSpec,
  claim: ClaimRef,
  name: string | null,
): Container | undefined => {
  const volumes = volumeNamesFor(spec, claim)
  return spec.containers.find((container) =>
    name === null
      ? container.volumeMounts.some((mount) => volumes.includes(mount.name))
      : container.name === name,
  )
}
