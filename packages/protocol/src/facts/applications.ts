import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import type { DeepReadonly } from '../base/json.ts'
import { defineFactWithView } from './define-fact.ts'

/** An object whose label has the value `true` isn't checked, and neither is what it owns. */
export const IGNORE_HEALTH_LABEL = 'drover.io/ignore-health'
export const MAX_APPLICATION_PROBLEMS = 40
/** The fact must fit into one message with all others. */
export const MAX_PROBLEM_BYTES = 16_000
export const MAX_PROBLEM_EVIDENCE = 300
/** The reason of the check `applications` while the fact leaves out a problem that the spec doesn't exclude. */
export const REPORT_INCOMPLETE = 'ReportIncomplete'

/** A cause comes before its likely effects. */
export const PROBLEM_REASONS = [
  'VolumeFaulted',
  'VolumeMountFailing',
  'Unschedulable',
  'HostPortTaken',
  'ImagePullFailing',
  'PodsNotCreated',
  'ContainerNotCreated',
  'OOMKilled',
  'CrashLoopBackOff',
  'PodsEnded',
  'PodsNotReady',
  'TooFewPodsReady',
  'ContainerKilled',
  'CronJobFailing',
  'VolumeDegraded',
  'CertificateMissing',
  'CertificateNotRenewed',
] as const
export type ProblemReason = (typeof PROBLEM_REASONS)[number]

const OBJECT_NAME = /^[\w.-]{1,253}$/
const objectNameSchema = () => z.string().regex(OBJECT_NAME)

export type ProblemSubject = Readonly<Record<'kind' | 'namespace' | 'name', string>>

/** Kubernetes doesn't check what an owner reference or a label names, but the fact does. */
export const isReportable = ({ kind, namespace, name }: ProblemSubject): boolean =>
  [kind, namespace, name].every((part) => OBJECT_NAME.test(part))

/** Such as `Deployment shop/web`. */
export const nameOfProblem = ({ kind, namespace, name }: ProblemSubject): string =>
  `${kind} ${namespace}/${name}`

/** True if an entry of the spec's `applicationHealth.exclude` matches the object or its top owner. */
export const isExcludedBy = (
  exclude: readonly string[],
  subject: ProblemSubject & { readonly owner?: ProblemSubject | undefined },
): boolean =>
  [subject, subject.owner ?? subject].some(
    ({ namespace, name }) => exclude.includes(namespace) || exclude.includes(`${namespace}/${name}`),
  )

const ApplicationProblemSchema = z.lazy(() =>
  z.strictObject({
    kind: objectNameSchema(),
    namespace: objectNameSchema(),
    name: objectNameSchema().describe("for a volume, its claim's name if it has one"),
    owner: z
      .strictObject({ kind: objectNameSchema(), namespace: objectNameSchema(), name: objectNameSchema() })
      .optional()
      .describe('the top owner of a workload that was generated'),
    reason: z.enum(PROBLEM_REASONS),
    since: TimeSchema.describe('when this server first saw it'),
    isLasting: z.boolean().describe('false: a workload may only be starting, or a certificate being issued'),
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
    kind: z
      .string()
      .max(253)
      .describe("such as `Deployment`, `Volume`, or the kind of an operator's resource"),
    namespace: z.string().max(253),
    name: z.string().max(253),
    state: z
      .string()
      .max(100)
      .describe("its ready pods, such as `1/2 ready`, or a claim's phase or robustness"),
    isComplete: z.boolean().describe('all its pods are ready, or the volume is bound and not degraded'),
    isExempt: z.boolean().describe('a label or the spec keeps it from affecting the health'),
  })
