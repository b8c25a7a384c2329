// Finds Kubernetes's reason why a pod isn't ready. It quotes no output of a container, which may have secrets.
import type { ApplicationProblem } from '@drover/protocol/health'
import * as z from 'zod'
import type { PodStart } from '../kubernetes/pod-start.ts'
import { ClaimVolumesSchema } from '../kubernetes/workload-pods.ts'
import { ControlledMetadataSchema } from './workloads.ts'

const text = () => z.string().default('')

const containersSchema = () => {
  const exit = z.object({ reason: text(), exitCode: z.number().default(0), finishedAt: z.string().nullish() })
  const waiting = z.object({ reason: text(), message: text() })
  const running = z.object({ startedAt: z.string().nullish() })
  return z
    .array(
      z.object({
        name: z.string(),
        ready: z.boolean().default(false),
        restartCount: z.number().default(0),
        state: z.object({ waiting, running, terminated: exit }).partial().prefault({}),
        lastState: z.object({ terminated: exit.optional() }).prefault({}),
      }),
    )
    .default([])
}

const containerSpecsSchema = () => {
  const probe = z.object({
    initialDelaySeconds: z.number().default(0),
    periodSeconds: z.number().default(10),
    failureThreshold: z.number().default(3),
  })
  const ports = z.array(z.object({ hostPort: z.number().optional() })).optional()
  return z
    .array(
      z.object({ name: z.string(), ports, startupProbe: probe.optional(), readinessProbe: probe.optional() }),
    )
    .default([])
}

export const DiagnosedPodSchema = z.lazy(() =>
  z.object({
    metadata: ControlledMetadataSchema.unwrap()
      .omit({ annotations: true })
      .extend({ resourceVersion: text() }),
    spec: z
      .object({
        nodeName: z.string().optional(),
        restartPolicy: z.string().default('Always'),
        schedulingGates: z.array(z.unknown()).optional(),
        volumes: ClaimVolumesSchema,
        initContainers: containerSpecsSchema(),
        containers: containerSpecsSchema(),
      })
      .prefault({}),
    status: z
      .object({
        phase: text(),
        reason: text(),
        message: text(),
        conditions: z
          .array(
            z.object({
              type: z.string(),
              status: z.string(),
              message: text(),
              lastTransitionTime: z.string().nullish(),
            }),
          )
          .default([]),
        initContainerStatuses: containersSchema(),
        containerStatuses: containersSchema(),
      })
      .prefault({}),
  }),
)
export type DiagnosedPod = z.infer<typeof DiagnosedPodSchema>
type Container = DiagnosedPod['status']['containerStatuses'][number]

export type PodCause = Pick<ApplicationProblem, 'reason' | 'evidence' | 'object' | 'container'>

const IMAGE_ERROR = /^(?:ImagePullBackOff|ErrImage|InvalidImageName|ImageInspectError|RegistryUnavailable)/
const CREATION_ERROR = /^(?:CreateContainer(?:Config)?Error|RunContainerError)$/
const CLAIM_ERROR = /persistentvolumeclaim|binding volumes/i
const MOUNT_ERROR = /^Failed(?:Mount|AttachVolume|MapVolume):/
/** A container that runs again hasn't recovered from a crash this recent, unless it is ready. */
const RECENT_CRASH_MS = 300_000

export const containersOf = ({ status }: DiagnosedPod): readonly Container[] => [
  ...status.initContainerStatuses,
  ...status.containerStatuses,
]

export const hasEnded = ({ status }: DiagnosedPod): boolean => ['Failed', 'Succeeded'].includes(status.phase)

export const isWaitingToRestart = ({ ready, state }: Container): boolean =>
  !ready && (state.waiting?.reason === 'CrashLoopBackOff' || state.terminated !== undefined)

/** The kubelet gives the reason `Unknown` to a container that a reboot has ended. */
const crashOf = (container: Container, now: number): PodCause | null => {
  const { name, state, lastState, restartCount } = container
  const exit = state.terminated ?? lastState.terminated
  if (exit === undefined || exit.reason === 'Unknown' || restartCount === 0) return null
  const isRecent = now - Date.parse(exit.finishedAt ?? '') < RECENT_CRASH_MS
  if (!isWaitingToRestart(container) && !isRecent) return null
  return exit.reason === 'OOMKilled'
    ? { reason: 'OOMKilled', container: name, evidence: `the kernel kills its container ${name}` }
    : {
        reason: 'CrashLoopBackOff',
        container: name,
        evidence: `its container ${name} exits with code ${String(exit.exitCode)} (${exit.reason})`,
      }
}

/** The kubelet alternates between an error and its back-off, which quotes that error. */
const withoutBackOff = (message: string): string =>
  message.replace(/^Back-off pulling .*?: ErrImagePull: /, '')

const containerCauseOf = (container: Container, now: number): PodCause | null => {
  const { reason = '', message = '' } = container.state.waiting ?? {}
  if (container.ready) return null
  if (IMAGE_ERROR.test(reason))
    return { reason: 'ImagePullFailing', evidence: withoutBackOff(message) || reason }
  if (CREATION_ERROR.test(reason)) return { reason: 'ContainerNotCreated', evidence: message || reason }
  return crashOf(container, now)
}

/** The scheduler says nothing while it waits for a claim's volume to be provisioned. */
const schedulingCauseOf = ({ spec, status }: DiagnosedPod): PodCause => {
  const message = status.conditions.find(({ type }) => type === 'PodScheduled')?.message ?? ''
  const claims = spec.volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
  if (message === '' && claims.length > 0)
    return { reason: 'VolumeMountFailing', evidence: `it waits for a volume for ${claims.join(', ')}` }
  const ports = spec.containers.flatMap(({ ports: own = [] }) =>
    own.flatMap(({ hostPort }) => hostPort ?? []),
  )
  if (ports.length > 0 && message.includes('free ports'))
    return { reason: 'HostPortTaken', evidence: `port ${[...new Set(ports)].join(' or ')}` }
  const evidence = message.replace(/\.? (?:no new claims to deallocate, )?preemption: .*/s, '')
  return {
    reason: CLAIM_ERROR.test(message) ? 'VolumeMountFailing' : 'Unschedulable',
    evidence: evidence || 'no scheduler has placed it',
  }
}

/** Returns undefined if the cause is only in the pod's events. */
export const statusCauseOf = (pod: DiagnosedPod, now: number): PodCause | undefined => {
  if (pod.metadata.deletionTimestamp !== undefined) return undefined
  if (hasEnded(pod)) {
    const { phase, reason, message } = pod.status
    const evidence = message === '' ? reason || phase : `${reason || phase}: ${message}`
    return { reason: 'PodsEnded', object: pod.metadata.name, evidence }
  }
  const cause =
    pod.spec.nodeName === undefined
      ? schedulingCauseOf(pod)
      : containersOf(pod).flatMap((container) => containerCauseOf(container, now) ?? [])[0]
  return cause && { ...cause, object: pod.metadata.name }
}

export const eventCauseOf = ({ metadata }: DiagnosedPod, start: PodStart): PodCause => {
  const object = metadata.name
  if (start.kind === 'pulling')
    return { reason: 'PodsNotReady', object, evidence: `it is still pulling ${start.image}` }
  const stage = metadata.deletionTimestamp === undefined ? "isn't ready" : 'is terminating'
  // A failed probe's event quotes the application.
  const evidence = start.warning?.replace(
    /^Unhealthy: (?:(\w+ probe \w+))?.*/s,
    (_, probe?: string) => probe ?? 'a probe failed',
  )
  return {
    reason: MOUNT_ERROR.test(evidence ?? '') ? 'VolumeMountFailing' : 'PodsNotReady',
    object,
    evidence: evidence ?? `${object} ${stage}`,
  }
}

export const isCrash = (cause: PodCause | undefined): boolean =>
  cause?.reason === 'CrashLoopBackOff' || cause?.reason === 'OOMKilled'
