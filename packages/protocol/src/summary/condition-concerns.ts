import type { Condition } from '../resources/condition.ts'
import type { Message } from '../message.ts'
import { formatMessage } from '../messages/format-message.ts'
import { ensureFullStop, pluralize } from '../messages/format-text.ts'
import type { ClusterStatusCheck, StatusCheckContext, Summary } from './concern.ts'

type ClusterSummary = Omit<Summary, 'cluster'>

/** A condition that stays Unknown for this long needs attention. */
const UNKNOWN_TOO_LONG_MS = 180_000
/** These Unknown reasons have time limits of their own. */
export const ENDS_BY_ITSELF = ['RunInProgress', 'WarmingUp', 'ComponentStarting', 'WorkloadsStarting']

/** Conditions with these reasons have their own summaries, which group hosts and show times. */
const REACHABILITY = ['HostUnreachable', 'HostNotResponding', 'Reconnecting', 'Rebooting', 'PoweredOff']
/** Another host is in the place of a host with one of these reasons. Each has its own command. */
export const OCCUPIED_REASONS = ['HostReinstalled', 'AddressTaken', 'AddressTakenByFreeHost']
/** A host with one of these conditions False is out of service. */
const OUT_OF_SERVICE = ['K3sRunning', 'APIServerAvailable', 'EtcdMemberHealthy', 'NodeReady']

/** Links to a host, to a list of several, or to the cluster if there is none. */
export const linkTo = (
  { cluster }: StatusCheckContext,
  hosts: readonly string[],
  differs = '',
): Summary['to'] => {
  const [name = cluster.name] = hosts
  return hosts.length < 2
    ? { path: `/${hosts.length === 0 ? 'c' : 'h'}/${name}`, text: `See ${name}` }
    : {
        path: differs === '' ? `/c/${cluster.name}` : `/hosts?cluster=${cluster.name}&differs=${differs}`,
        text: `See the ${pluralize(hosts.length, 'host')}`,
      }
}

/** Returns the conditions that aren't the effect of another, the root cause first. */
export const rootConditionsOf = ({ cluster }: StatusCheckContext): readonly Condition[] =>
  (cluster.conditions ?? []).filter(({ causedBy }) => causedBy === undefined)

/** Returns the condition that says how a failure of servers affects the whole cluster. */
export const serverLossOf = ({ cluster }: StatusCheckContext): Condition | undefined =>
  cluster.conditions?.find(({ reason }) => ['QuorumLost', 'APIDown', 'QuorumAtRisk'].includes(reason))

/** Returns the fault that explains a loss of servers, unless they are merely unreachable. */
export const causeOfServerLoss = (context: StatusCheckContext): Condition | undefined => {
  const loss = serverLossOf(context)
  if (loss?.causedBy === undefined || REACHABILITY.includes(loss.causedBy)) return undefined
  const causes = rootConditionsOf(context).filter(
    ({ reason, hosts }) =>
      reason === loss.causedBy && (hosts.length === 0 || hosts.some((host) => loss.hosts.includes(host))),
  )
  // A finding knows more about the remedy than a host's own diagnosis.
  return causes.find(({ fromFinding }) => fromFinding) ?? causes[0]
}

/** The first line for a condition: what is wrong, its impact, and what to do. */
export const describeCondition = (
  { message, remedy, command, evidence, muted }: Condition,
  impact?: string,
): Pick<Summary, 'sentence' | 'lines' | 'command' | 'isMuted'> => ({
  sentence: [message, impact, remedy].filter(Boolean).join(' '),
  lines: [evidence ?? '', muted === null ? '' : `Muted by ${muted.by}: ${muted.reason}`].filter(Boolean),
  ...(command === null ? {} : { command }),
  ...(muted === null ? {} : { isMuted: true }),
})

const kindAndMarkOf = (
  condition: Condition,
  { cluster, now }: StatusCheckContext,
): readonly [Summary['kind'], Summary['mark']] => {
  const { type, status, reason, fromFinding, lastTransitionTime } = condition
  if (reason === 'NoRestorePoint') return ['no-restore-point', 'lost']
  if (fromFinding === true) return ['finding', 'ask']
  if (status === 'False') return ['failed', type === 'K3sRunning' ? 'lost' : 'ask']
  return cluster.run !== null ||
    ENDS_BY_ITSELF.includes(reason) ||
    now - lastTransitionTime < UNKNOWN_TOO_LONG_MS
    ? ['reconnecting', 'wait']
    : ['failed', 'ask']
}

/**
 * Returns the subjects of a condition's alert. Alerts that share a subject count as one problem, so unrelated
 * faults of a host get different subjects.
 */
const subjectsOf = (
  { type, reason, hosts, fromFinding, findings = [] }: Condition,
  cluster: string,
): readonly string[] => {
  if (reason === 'NoRestorePoint') return [cluster]
  if (OUT_OF_SERVICE.includes(type) || OCCUPIED_REASONS.includes(reason)) return hosts
  return (fromFinding === true ? findings : [type]).flatMap((name) =>
    hosts.length === 0 ? [name] : hosts.map((host) => `${name} ${host}`),
  )
}

const summarizeCondition = (context: StatusCheckContext, condition: Condition): ClusterSummary => {
  const { cluster } = context
  const [kind, mark] = kindAndMarkOf(condition, context)
  const text =
    mark === 'wait'
      ? {
          sentence: `Checking the health of ${cluster.name}.`,
          lines: [condition.message, condition.evidence ?? ''].filter(Boolean),
        }
      : describeCondition(condition)
  return {
    kind,
    mark,
    about: subjectsOf(condition, cluster.name),
    ...text,
    to: linkTo(context, condition.hosts),
  }
}

/**
 * A broken application mustn't hide the next one, nor one claim's backups those of another. So each incident,
 * and each finding about one claim, gets a summary, and thus an alert.
 */
const splitBySubject = (
  { cluster, remedy }: StatusCheckContext,
  condition: Condition,
): readonly (readonly [Condition, Partial<ClusterSummary>])[] => {
  const messages = cluster.findings
    .filter(
      ({ level, said }) =>
        condition.fromFinding && level !== 'note' && condition.findings?.includes(said.code),
    )
    .map(({ said }) => said)
  const groups = Map.groupBy(
    messages,
    ({ code, args: { incident, claim } }) =>
      incident ?? (claim === undefined ? null : `${code} ${String(claim)}`),
  )
  if (groups.keys().every((subject) => subject === null)) return [[condition, {}]]
  return [...groups].map(([subject, own]) => {
    const first = own[0] as Message
    const [message = '', ...others] = own.map((one) => ensureFullStop(formatMessage(one)))
    const next = `Next: ${ensureFullStop(remedy(first) ?? '')}`
    const command = next === condition.remedy ? condition.command : null
    const findings = [...new Set(own.map(({ code }) => code))]
    const part = { ...condition, message, remedy: next, command, findings, evidence: others.join(' ') }
    if (!('incident' in first.args)) return [part, subject === null ? {} : { about: [String(subject)] }]
    const about = own.map(({ args }) => [args['kind'], args['namespace'], args['name']].join())
    return [part, { kind: 'application', about }]
  })
}

/**
 * Reports each root cause that has no summary of its own. Conditions that are still being checked produce at
 * most one summary, and none during a run.
 */
export const summarizeConditions: ClusterStatusCheck = (context) => {
  const shown = [serverLossOf(context), causeOfServerLoss(context)]
  const all = rootConditionsOf(context)
    .filter((one) => !shown.includes(one) && !REACHABILITY.includes(one.reason))
    .flatMap((condition) => splitBySubject(context, condition))
    .map(([condition, own]) => ({ ...summarizeCondition(context, condition), ...own }))
  const checking = context.cluster.run === null ? all.find(({ mark }) => mark === 'wait') : undefined
  return all.filter((one) => one.mark !== 'wait' || one === checking)
}
