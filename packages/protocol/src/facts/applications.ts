import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import type { DeepReadonly } from '../base/json.ts'
import { defineFactWithView } from './define-fact.ts'

/** A workload, Ingress or Longhorn volume whose label has the value `true` isn't checked. */
export const IGNORE_HEALTH_LABEL = 'drover.io/ignore-health'
export const MAX_APPLICATION_PROBLEMS = 40
export const MAX_PROBLEM_EVIDENCE = 300

const APPLICATION_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet', 'Volume', 'Ingress'] as const

/** A cause comes before its likely effects. */
export const PROBLEM_REASONS = [
  'VolumeFaulted',
  'VolumeMountFailing',
  'Unschedulable',
  'ImagePullFailing',
  'PodsNotCreated',
  'ContainerNotCreated',
  'OOMKilled',
  'CrashLoopBackOff',
  'PodsNotReady',
  'VolumeDegraded',
  'CertificateNotRenewed',
] as const
export type ProblemReason = (typeof PROBLEM_REASONS)[number]

const objectNameSchema = () => z.string().regex(/^[\w.-]{1,253}$/)

const ApplicationProblemSchema = z.lazy(() =>
  z.strictObject({
    kind: z.enum(APPLICATION_KINDS),
    namespace: objectNameSchema(),
    name: objectNameSchema().describe("for a volume, its claim's name if it has one"),
    reason: z.enum(PROBLEM_REASONS),
    since: TimeSchema.describe('when this server first saw it'),
    isLasting: z.boolean().describe('false: a workload has no ready pod, but may only be starting'),
    evidence: z.string().max(MAX_PROBLEM_EVIDENCE).optional(),
    object: objectNameSchema().optional().describe('the pod, Longhorn volume or Secret to look at'),
    container: objectNameSchema().optional(),
    addon: objectNameSchema().optional().describe("Drover's add-on that has installed it"),
  }),
)
export type ApplicationProblem = DeepReadonly<z.infer<typeof ApplicationProblemSchema>>

/** What a server sees wrong with workloads, Longhorn volumes and Ingress certificates. Absent if nothing. */
export const applicationsFact = defineFactWithView({
  schema: z.lazy(() => z.array(ApplicationProblemSchema).max(MAX_APPLICATION_PROBLEMS).readonly().optional()),
  bare: undefined,
  view: () => undefined,
})

/** A workload or claim, as a server lists it. */
export const listedWorkloadSchema = () =>
  z.strictObject({
    kind: z.enum(APPLICATION_KINDS),
    namespace: z.string().max(253),
    name: z.string().max(253),
    state: z
      .string()
      .max(100)
      .describe("its ready pods, such as `1/2 ready`, or a claim's phase or robustness"),
    isComplete: z.boolean().describe('all its pods are ready, or the volume is bound and not degraded'),
    isExempt: z.boolean().describe('a label or the spec keeps it from affecting the health'),
  })
