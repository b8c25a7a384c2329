import { type PlanResponse, formatMessage, type WaitResponse } from '@drover/protocol'
import { formatWaitLimit, pluralize } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { findingLines } from './findings.ts'
import { noStepsReason, failurePolicyLines } from './plan-notes.ts'
import { renderTable } from '../text/table.ts'
import { wrapLines } from '../text/wrap-line.ts'

/**
 * Renders a plan in full, host by host in the predicted order. Each step shows its reason, the files, systemd
 * units and firewall rules it changes, what it waits for, and the fault tolerance afterwards. `columns` is
 * the terminal width, or 0 without a terminal.
 */
export const renderPlanDetails = (plan: PlanResponse, columns: number): string => {
  const parts = [
    `Plan for cluster ${plan.cluster}\n`,
    renderTable(
      ['HOST', 'ROLE', 'ADDRESS', 'INTERFACE'],
      plan.roles.map((role) => [role.host, role.role, role.ip, role.iface]),
    ),
    section('Why', plan.why.map(formatMessage)),
    section('Not chosen', plan.runnersUp.map(formatMessage)),
    plan.phases.some(({ lines }) => lines.length > 0)
      ? `${section('Steps', stepLinesOf(plan))}${failurePolicyLines(plan)
          .map((line) => `${line}\n`)
          .join('')}`
      : `${noStepsReason(plan)}\n`,
    section(
      'Findings',
      plan.findings.flatMap((finding) => findingLines([finding])),
    ),
  ]
  return wrapLines(sanitizeText(parts.filter((part) => part !== '').join('\n')).split('\n'), columns).join(
    '\n',
  )
}

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`

const CHANGE_VERBS = { made: 'creates', changed: 'changes', removed: 'removes' } as const

const stepLinesOf = ({ phases }: PlanResponse): readonly string[] => {
  let number = 0
  return phases.flatMap((phase) => [
    ...phase.lines.flatMap((line) => {
      number += 1
      return [
        `${String(number).padStart(2)}  ${line.host}  ${formatMessage(line.does)}   why: ${formatMessage(line.why)}`,
        ...line.touches.map((touch) => `      ${CHANGE_VERBS[touch.how]} ${touch.what} ${touch.name}`),
        ...line.waits.map(waitLine),
        `      after this: ${pluralize(line.members, 'server')}, tolerates ${pluralize(line.tolerates, 'failure')}`,
      ]
    }),
    ...phase.waits.map(waitLine),
  ])
}

const waitLine = (wait: WaitResponse): string =>
  `    WAIT ${wait.on.join(', ')}: ${formatMessage(wait.reason)}; ends when ${formatMessage(wait.endsWhen)}${formatWaitLimit(wait)}`
