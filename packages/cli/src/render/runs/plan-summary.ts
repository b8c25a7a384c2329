import {
  buildPlanStepGroups,
  createMessage,
  formatMessage,
  formatNameList,
  type PlanResponse,
  planRiskWarnings,
  type PlanStepGroup,
  type WaitResponse,
} from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { joinLines, sanitizeText } from '../../sanitize-text.ts'
import { alignColumns } from '../text/columns.ts'
import {
  binarySourceLines,
  effectLines,
  failurePolicyLines,
  type GivenBinary,
  hasFatalFinding,
  noStepsReason,
  specDiffLines,
} from './plan-notes.ts'
import { findingRows } from './findings.ts'
import { isRoutineWait, waitLines } from './waits.ts'
import { wrapLines } from '../text/wrap-line.ts'

type Row = readonly string[]

/** The summary shows this many lines of each diff, and `--steps` the rest. */
const MAX_DIFF_LINES = 40

/** Disruptive step kinds. For these, the summary says when hosts run them one at a time. */
const DISRUPTIVE_STEP_KINDS: readonly string[] = ['k3s.start', 'node.drain', 'k3s.uninstall', 'node.delete']

/**
 * Short reasons for a host's role, in order of precedence: named in the spec, selected by label, or ranked
 * best.
 */
const ROLE_REASONS = [
  ['role.pinned', 'chosen.pinned'],
  ['role.selected', 'chosen.selected'],
  ['role.graded', 'chosen.graded'],
] as const

const whyChosen = (own: PlanResponse['why'] = []): string => {
  const [reason = ''] = ROLE_REASONS.flatMap(([code, short]) => {
    const found = own.find((message) => message.code === code)
    return found === undefined ? [] : [formatMessage(createMessage(short, found.args))]
  })
  return reason
}

/**
 * Builds rows of role, hosts, addresses and reason. Hosts with the same role, interface and reason share a
 * row.
 */
const roleRows = (plan: PlanResponse): readonly Row[] => {
  const reasons = Map.groupBy(plan.why, ({ args }) => args['host'])
  const groups = Map.groupBy(plan.roles, (member) =>
    JSON.stringify([member.role, member.iface, whyChosen(reasons.get(member.host))]),
  )
  return [...groups].map(([key, members]) => {
    const [role = '', iface = '', why = ''] = JSON.parse(key) as readonly string[]
    const ips = members.map(({ ip }) => ip).filter((ip) => ip !== '')
    const addresses = ips.length === 0 ? 'no address' : `${formatNameList(ips, 2)} on ${iface}`
    return [role, formatNameList(members.map(({ host }) => host)), addresses, why]
  })
}

/**
 * Builds a step's suffix: whether hosts run it one after the other, and the new fault tolerance if it
 * changes.
 */
const stepSuffix = ({ rounds, steps, kind, after }: PlanStepGroup): string => {
  const sequential =
    rounds > 1 && rounds === steps && DISRUPTIVE_STEP_KINDS.includes(kind) ? ', one after the other' : ''
  if (after === null || after.members === 0 || after.tolerates === after.toleratedBefore) return sequential
  return `${sequential} (tolerates ${pluralize(after.tolerates, 'failure')})`
}

/** Builds one numbered row per step, with the hosts that run it. */
const stepRows = (lines: readonly PlanStepGroup[]): readonly Row[] =>
  lines.map((line, at) => [
    String(at + 1).padStart(2),
    formatNameList(line.hosts),
    `${formatMessage(line.does)}${stepSuffix(line)}`,
  ])

const notableWaitsOf = ({ phases }: PlanResponse): readonly WaitResponse[] =>
  phases
    .flatMap((phase) => [...phase.lines.flatMap((line) => line.waits), ...phase.waits])
    .filter((wait) => !isRoutineWait(wait))

/** Returns the plan's findings plus a warning for each risky step. */
const findingsOf = (plan: PlanResponse, lines: readonly PlanStepGroup[]): PlanResponse['findings'] => [
  ...plan.findings,
  ...planRiskWarnings(lines).map(({ code, args }) => ({
    level: 'asks' as const,
    said: { code, args: { ...args } },
    on: [],
  })),
]

/**
 * Renders a short plan: its effects, the changes to the spec, the hosts' roles, the steps with their hosts,
 * and last the findings to read before approving. `columns` is the terminal width, or 0 without a terminal.
 */
export const renderPlanSummary = (
  plan: PlanResponse,
  columns: number,
  binaries?: readonly GivenBinary[],
): string => {
  const lines = buildPlanStepGroups(plan, null)
  const steps = lines.reduce((sum, line) => sum + line.steps, 0)
  const hosts = new Set(lines.flatMap((line) => line.hosts)).size
  const groups = lines.length === steps ? '' : `, in ${pluralize(lines.length, 'group')}`
  const count = steps === 0 ? '' : ` (${pluralize(steps, 'step')} on ${pluralize(hosts, 'host')}${groups})`
  const text = (rows: readonly Row[]): string => joinLines(alignColumns(rows, columns))
  const effects = wrapLines(effectLines(plan), columns)
  const changes = wrapLines(specDiffLines(plan, MAX_DIFF_LINES), columns)
  const head = [
    `Plan for cluster ${plan.cluster}${count}`,
    ...effects,
    ...(effects.length > 1 && changes.length > 0 ? [''] : []),
    ...changes,
    ...(changes.length > 1 ? [''] : []),
  ]
  const parts = [
    `${head.join('\n')}\n${text(roleRows(plan))}`,
    text(steps === 0 ? [[noStepsReason(plan)]] : stepRows(lines)),
    text(
      steps === 0
        ? []
        : [
            ...binarySourceLines(plan, binaries),
            ...failurePolicyLines(plan).slice(0, 1),
            `Details: drover describe plan ${plan.id} --steps`,
          ].map((line) => [line]),
    ),
    joinLines(wrapLines(waitLines(notableWaitsOf(plan)), columns)),
    // A plan without steps prints no "Details" line, so each note's next step is shown here.
    text(findingRows(findingsOf(plan, lines), steps > 0 && !hasFatalFinding(plan))),
  ]
  return sanitizeText(parts.filter((part) => part !== '').join('\n'))
}
