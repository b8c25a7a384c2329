import { formatMessage } from '@drover/protocol'
import type { ChangeGroup, RolloutPlan } from '@drover/protocol/rollouts'
import { formatLabels, formatNameList, pluralize } from '@drover/protocol/summary'
import { describeStrategy } from '../resources/rollouts.ts'
import { renderLines } from '../text/wrap-line.ts'
import { diffLines } from './plan-notes.ts'

type Remark = RolloutPlan['postponed'][number]

const MAX_DIFF_LINES = 40
/** Of the warnings with one code, this many are printed in full. */
const MAX_SIMILAR = 3

const indent = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`)

/** Names every cluster: a range stands for consecutive names, and nothing is left out. */
const allNames = (names: readonly string[]): string => {
  const short = formatNameList(names)
  return / and \d+ more$/.test(short) ? names.join(', ') : short
}

const groupLines = ({ clusters, does, diff, steps, disruptedHosts }: ChangeGroup): readonly string[] => {
  const change = does.map((message) =>
    formatMessage({ ...message, args: { ...message.args, cluster: 'each' } }),
  )
  const text = clusters.length === 1 ? does.map((message) => formatMessage(message)) : change
  const restarts =
    disruptedHosts === 0 ? '' : `; k3s restarts or stops on ${pluralize(disruptedHosts, 'host')}`
  const diffs = (diff ?? []).flatMap((one) => [
    ...(one.name === 'spec' ? [] : [`Changes to the ${one.name}`]),
    ...diffLines(one, MAX_DIFF_LINES),
  ])
  return [
    `${pluralize(clusters.length, 'cluster')}: ${allNames(clusters)}`,
    ...indent([
      `${text.join('; ') || 'changes no setting'} (${pluralize(steps, 'step')}${restarts})`,
      ...diffs,
    ]),
  ]
}

/** Clusters with the same text share a line. */
const remarkLines = (remarks: readonly Remark[]): readonly string[] =>
  [...Map.groupBy(remarks, ({ text }) => text)].map(
    ([text, same]) => `${allNames(same.map(({ cluster }) => cluster))}: ${text}`,
  )

const section = (heading: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [heading, ...indent(lines)]

const warningLines = (warnings: RolloutPlan['warnings']): readonly string[] =>
  [...Map.groupBy(warnings, ({ code }) => code).values()].flatMap((similar) => {
    const lines = remarkLines(similar)
    if (lines.length <= MAX_SIMILAR) return lines
    const others = new Set(similar.slice(1).map(({ cluster }) => cluster))
    return [...remarkLines(similar.slice(0, 1)), `  and the like for ${allNames([...others])}`]
  })

const orderLines = ({ id, strategy, canary, groups, replaces }: RolloutPlan): readonly string[] => {
  const changed = groups.flatMap(({ clusters }) => clusters)
  const [example] = [...canary, ...changed]
  return [
    ...replaces.map(
      (older) =>
        `This replaces the ${older.state} rollout ${older.id} for ${formatNameList(older.clusters)}.`,
    ),
    ...(example === undefined
      ? []
      : [
          describeStrategy(canary.length === 0 ? strategy : { ...strategy, canary }, changed.length),
          `One cluster's plan: drover rollout plan ${id} ${example}`,
        ]),
  ]
}

const errorLines = ({ errors }: RolloutPlan): readonly string[] =>
  errors.map(({ file, line, text }) =>
    [[file ?? [], line ?? []].flat().join(':') || [], 'error', text].flat().join(': '),
  )

const templateLines = ({ template }: RolloutPlan): readonly string[] => {
  if (template === undefined) return []
  return [
    `Template ${template.name}, revision ${String(template.revision)}. Each host with ${formatLabels(template.select)} that is admitted later gets its own cluster, without another approval.`,
  ]
}

/** Hosts whose reasons differ only in their own name share a line. */
const leftOutLines = ({ template }: RolloutPlan): readonly string[] => {
  const similar = Map.groupBy(template?.leftOut ?? [], ({ host, text }) => text.replaceAll(host, ''))
  const lines = [...similar.values()].flatMap(([first, ...rest]) => [
    `${first?.host ?? ''}: ${first?.text ?? ''}`,
    ...(rest.length === 0 ? [] : [`  and the like for ${allNames(rest.map(({ host }) => host))}`]),
  ])
  return section('Left as they are:', lines)
}

/** Renders the one summary of a rollout of specs. `columns` is the terminal width, or 0 without a terminal. */
export const renderRolloutPlan = (plan: RolloutPlan, columns: number): string => {
  const { id, groups, clusters, unchanged } = plan
  const changed = groups.reduce((sum, group) => sum + group.clusters.length, 0)
  const total = pluralize(clusters.length, 'cluster')
  if (plan.quiet) return renderParts([[`Nothing to change: ${total} checked.`], leftOutLines(plan)], columns)
  const parts = [
    [`Rollout ${id}: ${String(changed)} of ${total} to change`, ...templateLines(plan)],
    ...groups.map((group) => groupLines(group)),
    unchanged.length === 0 ? [] : [`Unchanged: ${formatNameList(unchanged)}`],
    section(
      'Postponed until they can be changed, and planned from their last reports:',
      remarkLines(plan.postponed),
    ),
    section(
      'Already unhealthy; they go last, and only a new fault stops the rollout:',
      remarkLines(plan.unhealthy),
    ),
    section("Can't start yet:", remarkLines(plan.waiting)),
    leftOutLines(plan),
    section('New or changed inputs:', remarkLines(plan.inputs ?? [])),
    section('Warnings:', warningLines(plan.warnings)),
    section('Removes hosts or deletes data:', remarkLines(plan.destructive)),
    section('Only an admin can:', remarkLines(plan.adminOnly)),
    plan.errors.length > 0 ? errorLines(plan) : orderLines(plan),
  ]
  return renderParts(parts, columns)
}

const renderParts = (parts: readonly (readonly string[])[], columns: number): string =>
  parts
    .filter((lines) => lines.length > 0)
    .map((lines) => renderLines(lines, columns))
    .join('\n')
