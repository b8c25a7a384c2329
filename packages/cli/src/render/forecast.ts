import {
  type ForecastShown,
  render,
  type Said,
  say,
  shortNames,
  type StepLine,
  stepLines,
  stepRisks,
  type WaitShown,
} from '@drover/protocol'
import { cleanText } from '../clean-text.ts'
import { inColumns } from './columns.ts'
import { findingRows } from './finding.ts'
import { isFatal, noSteps, onFailure } from './plan-notes.ts'
import { waitLines } from './waits.ts'
import { wrapLines } from './wrap-line.ts'

type Row = readonly string[]

/** Steps that interrupt something, so the plan points out that hosts run them one at a time. */
const IN_TURN: readonly string[] = ['k3s.start', 'node.drain', 'k3s.uninstall', 'node.delete']

/**
 * Short reasons for a host's role, in order of precedence: named in the spec, selected by label, or ranked
 * best.
 */
const CHOSEN = [
  ['role.pinned', 'chosen.pinned'],
  ['role.selected', 'chosen.selected'],
  ['role.graded', 'chosen.graded'],
] as const

const whyChosen = ({ why }: ForecastShown, host: string): string => {
  const own = why.filter(({ args }) => args['host'] === host)
  const [reason = ''] = CHOSEN.flatMap(([code, short]) => {
    const found = own.find((said) => said.code === code)
    return found === undefined ? [] : [render(say(short, found.args))]
  })
  return reason
}

/**
 * Builds rows of role, hosts, addresses and reason. Hosts with the same role, interface and reason share a
 * row.
 */
const roleRows = (forecast: ForecastShown): readonly Row[] => {
  const groups = Map.groupBy(forecast.roles, (member) =>
    JSON.stringify([member.role, member.iface, whyChosen(forecast, member.host)]),
  )
  return [...groups].map(([key, members]) => {
    const [role = '', iface = '', why = ''] = JSON.parse(key) as readonly string[]
    const ips = members.map(({ ip }) => ip).filter((ip) => ip !== '')
    const place = ips.length === 0 ? 'no address' : `${shortNames(ips, 2)} on ${iface}`
    return [role, shortNames(members.map(({ host }) => host)), place, why]
  })
}

/**
 * Builds a step's suffix: whether hosts run it one after the other, and the new fault tolerance if it
 * changes.
 */
const ending = (cluster: string, { rounds, steps, kind, after }: StepLine): string => {
  const inTurn = rounds > 1 && rounds === steps && IN_TURN.includes(kind) ? ', one after the other' : ''
  if (after === null || after.members === 0 || after.tolerates === after.toleratedBefore) return inTurn
  return `${inTurn}; then ${cluster} ${after.tolerates === 0 ? "can't lose any" : `can lose ${String(after.tolerates)}`}`
}

/** Builds one numbered row per step, with the hosts that run it. */
const stepRows = (cluster: string, lines: readonly StepLine[]): readonly Row[] =>
  lines.map((line, at) => [
    String(at + 1).padStart(2),
    shortNames(line.hosts),
    `${render(line.does)}${ending(cluster, line)}`,
  ])

/** Waits that end automatically as part of the steps. All other waits depend on something external. */
const USUAL: readonly Said['code'][] = [
  'wait.api',
  'wait.claims',
  'wait.member',
  'wait.node',
  'wait.order',
  'wait.prepared',
  'wait.upgraded',
  'wait.witness',
]

const waitsOf = ({ phases }: ForecastShown): readonly WaitShown[] =>
  phases
    .flatMap((phase) => [...phase.lines.flatMap((line) => line.waits), ...phase.waits])
    .filter(({ reason }) => !USUAL.includes(reason.code))

/** Returns the plan's findings plus a warning for each risky step. */
const findingsOf = (forecast: ForecastShown, lines: readonly StepLine[]): ForecastShown['findings'] => [
  ...forecast.findings,
  ...stepRisks(lines).map(({ code, args }) => ({
    level: 'asks' as const,
    said: { code, args: { ...args } },
    on: [],
  })),
]

/**
 * Renders a short plan: the hosts' roles, the steps with their hosts, and last the findings to read before
 * approving. `columns` is the terminal width, or 0 without a terminal.
 */
export const forecastText = (forecast: ForecastShown, columns: number): string => {
  const lines = stepLines(forecast, null)
  const steps = lines.reduce((sum, line) => sum + line.steps, 0)
  const hosts = new Set(lines.flatMap((line) => line.hosts)).size
  const count = steps === 0 ? '' : ` (steps: ${String(steps)}, hosts: ${String(hosts)})`
  const text = (rows: readonly Row[]): string =>
    inColumns(rows, columns)
      .map((line) => `${line}\n`)
      .join('')
  const parts = [
    `Plan for cluster ${forecast.cluster}${count}\n${text(roleRows(forecast))}`,
    text(steps === 0 ? [[noSteps(forecast)]] : stepRows(forecast.cluster, lines)),
    text(
      steps === 0
        ? []
        : [...onFailure(forecast), `Details: drover describe plan ${forecast.id} --steps`].map((line) => [
            line,
          ]),
    ),
    wrapLines(waitLines(waitsOf(forecast)), columns)
      .map((line) => `${line}\n`)
      .join(''),
    text(findingRows(findingsOf(forecast, lines), !isFatal(forecast))),
  ]
  return cleanText(parts.filter((part) => part !== '').join('\n'))
}
