import type { ClusterConditions, Condition } from '@drover/protocol'
import { formatDuration, formatNameList, pluralize, utcTimeFormatter } from '@drover/protocol/summary'
import type { RunRenderOptions } from '../runs/run.ts'
import { alignColumns } from '../text/columns.ts'
import { jsonText } from '../text/json.ts'
import { type OutputFormat, renderList, type ResourceListing, yamlText } from '../text/list-output.ts'
import { renderLines } from '../text/wrap-line.ts'

/** A cluster's condition, or a host condition that is the same on all hosts in `members`. */
type ConditionGroup = Condition & { readonly cluster: string; readonly members: readonly string[] }

/**
 * Ranks conditions for `drover status`: False before Unknown. Within each status, `Reachable` and
 * `K3sRunning` come first.
 */
const rankOf = ({ type, status }: Condition): number =>
  (status === 'False' ? 0 : 2) + (type === 'Reachable' || type === 'K3sRunning' ? 0 : 1)

/** Ignores the host's name and all numbers, so that a fault of a thousand hosts is one group. */
const similarityKey = (host: string, { type, status, reason, message, causedBy, muted }: Condition): string =>
  JSON.stringify([
    [type, status, reason, causedBy, muted],
    status === 'True' ? '' : message.split(/[\s,:;.']+/).filter((word) => word !== host && !/^\d/.test(word)),
  ])

/** Lists the hosts' conditions, merging equal ones, and then the cluster's: likely causes before effects. */
const groupConditions = ({ cluster, conditions, hosts }: ClusterConditions): readonly ConditionGroup[] => {
  const all = hosts.flatMap(({ name, conditions: own }) =>
    own.map((condition, position) => ({ name, condition, position })),
  )
  const groups = Map.groupBy(
    all.toSorted((a, b) => a.position - b.position),
    ({ name, condition }) => similarityKey(name, condition),
  )
  return [
    ...[...groups.values()].flatMap((group) =>
      group.slice(0, 1).map(({ condition }) => {
        const members = group.map(({ name }) => name)
        return { ...condition, cluster, members, hosts: members }
      }),
    ),
    ...conditions.map((condition) => ({ ...condition, cluster, members: [] })),
  ]
}

/** Returns the conditions that aren't True and aren't the effect of another, the false ones first. */
const rootCausesOf = <T extends Condition>(all: readonly T[]): readonly T[] => {
  const problems = all.filter(({ status }) => status !== 'True')
  const roots = problems.filter(({ causedBy }) => causedBy === undefined)
  return (roots.length === 0 ? problems : roots)
    .filter((one, at, list) => list.findIndex(({ message }) => message === one.message) === at)
    .toSorted((a, b) => rankOf(a) - rankOf(b))
}

const MAX_PROBLEMS = 10

const muteText = ({ muted }: Condition, now: number): string =>
  muted === null
    ? ''
    : `muted by ${muted.by}${muted.until === null ? '' : ` until ${utcTimeFormatter(now)(muted.until)}`}: ${muted.reason}`

/** The indented lines below a problem: its evidence, its condition, and its mute. */
const conditionDetailLines = (condition: Condition, now: number): readonly string[] => {
  const { type, status, hosts, evidence, lastTransitionTime } = condition
  const where = hosts.length === 0 ? '' : ` on ${formatNameList(hosts)}`
  return [
    evidence === null ? '' : `evidence: ${evidence}`,
    `${type} has been ${status}${where} for ${formatDuration(now - lastTransitionTime)}`,
    muteText(condition, now),
  ].flatMap((line) => (line === '' ? [] : `  ${line}`))
}

/** Lists the root causes among a cluster's conditions, each with its remedy on the same line. */
const problemLines = (cluster: string, conditions: readonly Condition[], now: number): string[] => {
  const all = rootCausesOf(conditions)
  return [
    ...all
      .slice(0, MAX_PROBLEMS)
      .flatMap((one) => [`${one.message} ${one.remedy ?? ''}`.trim(), ...conditionDetailLines(one, now)]),
    ...(all.length > MAX_PROBLEMS
      ? [`${pluralize(all.length - MAX_PROBLEMS, 'more problem')}: drover get conditions ${cluster} -o wide`]
      : []),
  ]
}

const scopeOf = ({ members }: ConditionGroup): string =>
  members.length === 0 ? 'cluster' : formatNameList(members)

const statusOf = ({ status, muted }: Condition): string => (muted === null ? status : `${status} (muted)`)

const reasonOf = ({ reason, causedBy }: Condition): string =>
  causedBy === undefined || causedBy === reason ? reason : `${reason}, because of ${causedBy}`

const conditionTable = (groups: readonly ConditionGroup[], columns: number): readonly string[] =>
  alignColumns(
    [
      ['CONDITION', 'STATUS', 'ON', 'REASON'],
      ...groups.map((group) => [group.type, statusOf(group), scopeOf(group), reasonOf(group)]),
    ],
    columns,
  )

/** Renders `drover doctor` for one cluster: the root causes with their remedies, then every condition. */
export const renderDiagnosis = (report: ClusterConditions, { now, columns }: RunRenderOptions): string => {
  const groups = groupConditions(report)
  const head = report.healthy
    ? [`${report.cluster} is healthy: every condition is True on ${pluralize(report.hosts.length, 'host')}.`]
    : [...problemLines(report.cluster, groups, now), '', `Conditions of ${report.cluster}`]
  return `${renderLines(head, columns)}${conditionTable(groups, columns).join('\n')}\n`
}

/** Renders the conditions for `describe cluster`, or those of one member for `describe host`. */
export const renderConditionSection = (
  report: ClusterConditions | null,
  { now, columns, host }: RunRenderOptions & { readonly host?: string },
): string => {
  if (report === null) return ''
  const groups = groupConditions(
    host === undefined
      ? report
      : { ...report, conditions: [], hosts: report.hosts.filter(({ name }) => name === host) },
  )
  const lines = [
    ...problemLines(report.cluster, groups, now),
    ...conditionTable(groups, Math.max(0, columns - 2)),
  ].map((line) => `  ${line}`)
  return groups.length === 0 ? '' : `\nConditions\n${renderLines(lines, columns)}`
}

const conditionListing = (now: number): ResourceListing<ConditionGroup> => ({
  name: ({ type }) => type,
  columns: [
    ['CLUSTER', ({ cluster }) => cluster],
    ['CONDITION', ({ type }) => type],
    ['STATUS', statusOf],
    ['ON', scopeOf],
    ['SINCE', ({ lastTransitionTime }) => formatDuration(now - lastTransitionTime)],
    ['REASON', reasonOf],
  ],
  wide: [
    [
      'MESSAGE',
      (one) =>
        [one.message, one.remedy, one.evidence && `Evidence: ${one.evidence}`, muteText(one, now)]
          .filter(Boolean)
          .join(' '),
    ],
  ],
  none: 'No clusters yet.',
})

/** Renders `drover get conditions`. JSON and YAML list each host's conditions separately. */
export const renderConditionList = (
  reports: readonly ClusterConditions[],
  output: OutputFormat,
  now: number,
): string => {
  if (output === 'json') return jsonText(reports)
  if (output === 'yaml') return yamlText(reports)
  return renderList(reports.flatMap(groupConditions), conditionListing(now), output)
}
