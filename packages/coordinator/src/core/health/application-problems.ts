// Decides which problems of a cluster's applications are their own, and which of them share an alert.
import {
  type ClusterResponse,
  type ClusterSpec,
  createMessage,
  type Finding,
  formatNameList,
  type Message,
  type MessageCode,
} from '@drover/protocol'
import {
  type ApplicationProblem,
  isExcludedBy,
  nameOfProblem,
  PROBLEM_REASONS,
  type ProblemReason,
  type ProblemSubject,
} from '@drover/protocol/health'
import { finding } from '../planner/finding.ts'
import { hostThatStopped } from './outage.ts'

type Spec = Pick<ClusterSpec, 'applicationHealth'>

/** Workloads of one namespace that go down within this time are taken to have one cause. */
const INCIDENT_MS = 120_000
const MAX_FINDINGS = 12

const CODES = {
  VolumeFaulted: 'finding.volume-faulted',
  VolumeMountFailing: 'finding.workload-volume',
  Unschedulable: 'finding.workload-unschedulable',
  HostPortTaken: 'finding.workload-port',
  ImagePullFailing: 'finding.workload-image',
  PodsNotCreated: 'finding.workload-no-pods',
  ContainerNotCreated: 'finding.workload-container',
  OOMKilled: 'finding.workload-out-of-memory',
  CrashLoopBackOff: 'finding.workload-crashes',
  PodsEnded: 'finding.workload-ended',
  PodsNotReady: 'finding.workload-not-ready',
  TooFewPodsReady: 'finding.workload-few-pods',
  ContainerKilled: 'finding.container-killed',
  CronJobFailing: 'finding.cronjob-failing',
  VolumeDegraded: 'finding.volume-degraded',
  CertificateMissing: 'finding.ingress-certificate-missing',
  CertificateNotRenewed: 'finding.ingress-certificate',
} as const satisfies Record<ProblemReason, MessageCode>

/** A workload fails in these ways if something that it depends on is down. */
const MAY_BE_EFFECT: readonly ProblemReason[] = ['CrashLoopBackOff', 'PodsNotReady']
const NEEDS_HOST: readonly ProblemReason[] = [
  'Unschedulable',
  'HostPortTaken',
  'TooFewPodsReady',
  'CronJobFailing',
  'VolumeDegraded',
  'VolumeFaulted',
]

const APPLICATION_CONDITIONS = ['VolumesHealthy', 'WorkloadsAvailable', 'IngressCertificatesValid'] as const
export type ApplicationCondition = (typeof APPLICATION_CONDITIONS)[number]

export const isApplicationCondition = (type: string): type is ApplicationCondition =>
  APPLICATION_CONDITIONS.some((one) => one === type)

export const conditionOfProblem = ({ reason }: ApplicationProblem): ApplicationCondition => {
  if (reason === 'CertificateMissing' || reason === 'CertificateNotRenewed') return 'IngressCertificatesValid'
  return reason === 'VolumeFaulted' || reason === 'VolumeDegraded' ? 'VolumesHealthy' : 'WorkloadsAvailable'
}

export const lacksReadyPod = (problem: ApplicationProblem): boolean =>
  conditionOfProblem(problem) === 'WorkloadsAvailable' &&
  !['TooFewPodsReady', 'ContainerKilled', 'CronJobFailing'].includes(problem.reason)

export const wantsApplicationHealth = ({ applicationHealth }: Spec): boolean => applicationHealth !== false

export const exclusionsOf = ({ applicationHealth }: Spec): readonly string[] =>
  (typeof applicationHealth === 'object' ? applicationHealth.exclude : undefined) ?? []

export const isExcluded = (spec: Spec, subject: ProblemSubject): boolean =>
  isExcludedBy(exclusionsOf(spec), subject)

const rankOf = ({ reason }: ApplicationProblem): number => PROBLEM_REASONS.indexOf(reason)

/**
 * Merges the servers' reports, causes first. They differ after one server has restarted, because it must
 * watch a problem for some minutes again.
 */
export const mergeProblems = (
  spec: Spec,
  reports: readonly (readonly ApplicationProblem[])[],
): readonly ApplicationProblem[] => {
  const all = reports
    .flat()
    .filter((problem) => !isExcluded(spec, problem))
    .toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting) || a.since - b.since)
  return [...Map.groupBy(all, nameOfProblem).values()]
    .flatMap((same) => same.slice(0, 1))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
}

/** Names what the user wrote. An operator's resource may have several workloads, but a Service has one. */
const subjectOf = (problem: ApplicationProblem): string => {
  const { kind, name, owner } = problem
  if (owner === undefined) return nameOfProblem(problem)
  return owner.kind === 'Service' ? nameOfProblem(owner) : `${nameOfProblem(owner)} (its ${kind} ${name})`
}

export const describeProblem = (cluster: string, problem: ApplicationProblem): Message => {
  const { kind, namespace, name, reason, object = name, container = name } = problem
  const { evidence = "its cause hasn't been read yet" } = problem
  const subject = subjectOf(problem)
  return createMessage(CODES[reason], {
    cluster,
    subject,
    kind,
    namespace,
    name,
    object,
    container,
    evidence,
  })
}

type Surroundings = Pick<ClusterResponse, 'outage' | 'addons'>

export const isCausedByLostHost = (
  problem: ApplicationProblem,
  all: readonly ApplicationProblem[],
  { outage }: Surroundings,
): boolean => {
  if (outage?.hosts.some(({ confirmed }) => confirmed) !== true) return false
  const isStopped = (one: ProblemSubject): boolean =>
    hostThatStopped(outage, ({ name }) => name === nameOfProblem(one)) !== undefined
  const hasStoppedNeighbour = all.some((one) => one.namespace === problem.namespace && isStopped(one))
  return (
    isStopped(problem) ||
    NEEDS_HOST.includes(problem.reason) ||
    (MAY_BE_EFFECT.includes(problem.reason) && hasStoppedNeighbour)
  )
}

/** True if a lost host, an add-on or a faulted volume has the alert for this problem. */
const isEffect = (
  problem: ApplicationProblem,
  all: readonly ApplicationProblem[],
  surroundings: Surroundings,
): boolean =>
  isCausedByLostHost(problem, all, surroundings) ||
  surroundings.addons?.some(({ name, ready }) => name === problem.addon && !ready) === true ||
  (problem.reason === 'VolumeMountFailing' &&
    all.some(({ reason, namespace }) => reason === 'VolumeFaulted' && namespace === problem.namespace))

const topOwnerOf = (problem: ApplicationProblem): string => nameOfProblem(problem.owner ?? problem)

/** Names the first problem that is likely to have the same cause, which may be this one. */
const incidentOf = (problem: ApplicationProblem, all: readonly ApplicationProblem[]): string => {
  const first = all.find((other) => topOwnerOf(other) === topOwnerOf(problem)) ?? problem
  return topOwnerOf(
    all.find(
      (other) =>
        Math.abs(other.since - first.since) <= INCIDENT_MS &&
        (MAY_BE_EFFECT.includes(first.reason)
          ? other.namespace === first.namespace && lacksReadyPod(other)
          : other.reason === first.reason),
    ) ?? first,
  )
}

/** Returns a notice about the workloads whose problems are too young for a condition or an alert. */
const recentProblemFindingsOf = (
  problems: readonly ApplicationProblem[],
  surroundings: Surroundings,
): readonly Finding[] => {
  const names = problems
    .filter((one) => !one.isLasting && lacksReadyPod(one))
    .filter((one) => !isEffect(one, problems, surroundings))
    .map(subjectOf)
  const message = createMessage('finding.workloads-unready', { workloads: formatNameList(names) })
  return names.length === 0 ? [] : [finding('note', message)]
}

/** Returns a warning for each lasting problem that nothing else explains. */
export const applicationFindingsOf = (
  { name: cluster, spec }: { readonly name: string; readonly spec: Spec },
  problems: readonly ApplicationProblem[],
  surroundings: Surroundings,
): readonly Finding[] => {
  if (!wantsApplicationHealth(spec)) return []
  const own = problems.filter((one) => one.isLasting && !isEffect(one, problems, surroundings))
  const listed = [...Map.groupBy(own, conditionOfProblem).values()].flatMap((same) =>
    same.slice(0, MAX_FINDINGS),
  )
  const findings = listed.map((problem) => {
    const message = describeProblem(cluster, problem)
    return finding('asks', { ...message, args: { ...message.args, incident: incidentOf(problem, own) } })
  })
  const omitted = finding('note', createMessage('finding.application-problems-omitted', { cluster }))
  return [
    ...findings,
    ...(listed.length === own.length ? [] : [omitted]),
    ...recentProblemFindingsOf(problems, surroundings),
  ]
}
