import {
  CLUSTER_CONDITIONS,
  type ClusterConditions,
  compareNames,
  type Condition,
  formatMessage,
  HOST_CONDITIONS,
  type Message,
  remedyFor,
} from '@drover/protocol'
import { type CauseText, describeCause, describePassedCondition } from '@drover/protocol/health'
import { ensureFullStop, formatNameList, OCCUPIED_REASONS } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import { SUMMED_UP } from '../../core/health/cluster-verdicts.ts'
import type { ClusterHealth } from '../cluster-health.ts'
import { findingCodesOf } from '../../core/health/finding-verdicts.ts'
import type { Adviser } from '../advice.ts'
import type { MemberInput } from '../../core/health/input.ts'
import { isFalse, isTrue, PASSED, type Verdict } from '../../core/health/verdict.ts'
import { isMuteInForce, type Mute } from '../../store/setting-values.ts'
import { storedMutesOf } from './condition-memory.ts'

type Deps = Pick<Context, 'state' | 'wallTime'>

/** One condition of the cluster, or of one member. */
export type ConditionEntry = {
  readonly type: Condition['type']
  readonly verdict: Verdict
  readonly member: MemberInput | null
  readonly mute: Mute | undefined
}

const muteAppliesTo = (mute: Mute, type: Condition['type'], member: MemberInput | null): boolean => {
  if (member === null) return mute.type === type
  if (mute.type === type) return mute.host === null || mute.host === member.id
  return mute.type === 'HostsHealthy' || SUMMED_UP[mute.type]?.some((one) => one === type) === true
}

/** Lists a cluster's conditions, those of its hosts first. `include` selects them by their verdict. */
export const conditionEntriesOf = (
  { state, wallTime }: Deps,
  { row, cluster, hosts }: ClusterHealth,
  include: (verdict: Verdict) => boolean,
): readonly ConditionEntry[] => {
  const mutes = (storedMutesOf(state).get(row.uid) ?? []).filter((mute) => isMuteInForce(mute, wallTime()))
  const entries: ConditionEntry[] = []
  const add = (type: Condition['type'], verdict: Verdict, member: MemberInput | null): void => {
    if (include(verdict))
      entries.push({ type, verdict, member, mute: mutes.find((mute) => muteAppliesTo(mute, type, member)) })
  }
  for (const type of HOST_CONDITIONS)
    for (const { member, verdicts } of hosts) add(type, verdicts[type], member)
  for (const type of CLUSTER_CONDITIONS) add(type, cluster[type], null)
  return entries
}

/**
 * Messages start in lower case, so that they also fit inside a sentence. Only common first words are
 * capitalized, because names of hosts and programs keep their case.
 */
const capitalize = (message: string): string =>
  message.replace(
    /^(?:the|this|an?|no|pods|cluster|certificates|only|someone)(?= )/,
    (word) => `${word.charAt(0).toUpperCase()}${word.slice(1)}`,
  )

const nextStepOf = (finding: Message): Omit<CauseText, 'message'> => {
  const next = remedyFor(finding)
  return { remedy: next === null ? null : `Next: ${ensureFullStop(next)}`, command: null }
}

const textOf = ({ type, verdict, member }: ConditionEntry, cluster: string, adviser?: Adviser): CauseText => {
  const { reason, subject, fix, finding, hosts = [] } = verdict
  if (reason === PASSED.reason) return { message: describePassedCondition(type), remedy: null, command: null }
  const text = describeCause(reason, {
    cluster,
    host: member?.name ?? hosts[0],
    ...(member && { node: member.nodeName, role: member.role }),
    subject,
    fix,
    // A finding's remedy has been tried already.
    ...(finding === undefined ? { tryRemedy: adviser?.tryRemedy } : { args: finding.args }),
  })
  if (finding === undefined) return text
  return {
    ...(fix === undefined ? nextStepOf(finding) : text),
    message: ensureFullStop(formatMessage(finding)),
  }
}

/** Says what is wrong with a condition, or what it means that it is True. */
export const conditionMessageOf = (entry: ConditionEntry, cluster: string): string =>
  capitalize(textOf(entry, cluster).message)

/** The fields that link a condition to its root cause and to the cluster's findings. */
const linksOf = ({ type, verdict }: ConditionEntry, { view }: ClusterHealth): Partial<Condition> => {
  const findings = isTrue(verdict) ? [] : findingCodesOf(view.findings, type)
  return {
    ...(verdict.causedBy === undefined ? {} : { causedBy: verdict.causedBy }),
    ...(findings.length === 0 ? {} : { findings }),
    ...(verdict.finding === undefined ? {} : { fromFinding: true }),
  }
}

const sinceOf = ({ type, member }: ConditionEntry, { history, at }: ClusterHealth): number =>
  (member === null ? history.cluster : history.hosts.get(member.id))?.[type]?.since ?? at

export const conditionView = (entry: ConditionEntry, current: ClusterHealth): Condition => {
  const { type, verdict, member, mute } = entry
  const { message, ...remedy } = textOf(entry, current.row.name, current.adviser)
  return {
    type,
    status: verdict.status,
    reason: verdict.reason,
    message: capitalize(message),
    ...remedy,
    evidence: verdict.evidence ?? null,
    hosts: member === null ? [...(verdict.hosts ?? [])] : [member.name],
    ...linksOf(entry, current),
    lastTransitionTime: sinceOf(entry, current),
    muted: mute === undefined ? null : { reason: mute.reason, by: mute.by, until: mute.until },
  }
}

/** Builds the API response with all conditions of a cluster and its members. */
export const conditionsView = (context: Deps, current: ClusterHealth): ClusterConditions => {
  const byMember = Map.groupBy(
    conditionEntriesOf(context, current, () => true),
    ({ member }) => member?.name ?? null,
  )
  const viewsOf = (name: string | null): Condition[] =>
    (byMember.get(name) ?? []).map((entry) => conditionView(entry, current))
  return {
    cluster: current.row.name,
    healthy: current.isHealthy,
    conditions: viewsOf(null),
    hosts: current.view.members
      .filter(({ host }) => byMember.has(host))
      .map(({ host: name }) => ({ name, conditions: viewsOf(name) })),
  }
}

/**
 * Merges one condition across hosts. The result describes the first host, so that its command can be run as
 * printed, and only names the other hosts.
 */
const mergedView = (entries: readonly ConditionEntry[], current: ClusterHealth): readonly Condition[] => {
  const [first, ...others] = entries.toSorted((a, b) =>
    compareNames(a.member?.name ?? '', b.member?.name ?? ''),
  )
  if (first === undefined) return []
  const view = conditionView(first, current)
  const names = others.flatMap(({ member }) => member?.name ?? [])
  if (names.length === 0) return [view]
  const also = view.fromFinding === true ? '' : ` Also affected: ${formatNameList(names)}.`
  return [{ ...view, message: `${view.message}${also}`, hosts: [...view.hosts, ...names] }]
}

/** The evidence of these reasons names the pod to stop, which differs from host to host. */
const NAMES_A_POD: ReadonlySet<string> = new Set(['MemoryLow', 'MemoryPressure', 'OOMKilled'])

const mergeKeyOf = ({
  type,
  verdict: { status, reason, causedBy, evidence, subject },
  mute,
}: ConditionEntry): string =>
  [
    type,
    status,
    reason,
    causedBy,
    mute?.reason,
    NAMES_A_POD.has(reason) ? evidence : '',
    OCCUPIED_REASONS.includes(reason) ? subject : '',
  ].join('\n')

/** Faults come before what is unknown, root causes before effects, and a k3s that is down before the rest. */
const rankOf = ({ type, status, causedBy }: Condition): number =>
  (causedBy === undefined ? 0 : 4) +
  (status === 'False' ? 0 : 2) +
  (type === 'Reachable' || type === 'K3sRunning' ? 0 : 1)

/** Builds the short list for the overview: what isn't True, merged over hosts, root cause first. */
export const overviewConditionsOf = (context: Deps, current: ClusterHealth): Condition[] => {
  if (current.isHealthy) return []
  const hasFindings = new Set(
    CLUSTER_CONDITIONS.filter((type) => findingCodesOf(current.view.findings, type).length > 0),
  )
  const entries = conditionEntriesOf(context, current, (verdict) => !isTrue(verdict)).filter(
    ({ type, verdict }) =>
      isFalse(verdict) || verdict.causedBy === undefined || hasFindings.has(type as never),
  )
  return [...Map.groupBy(entries, mergeKeyOf).values()]
    .flatMap((group) => mergedView(group, current))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
}
