import { type ForecastShown, render, type WaitShown } from '@drover/protocol'
import { asksAfter } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { findingLines } from './finding.ts'
import { noSteps, onFailure } from './plan-notes.ts'
import { table } from './table.ts'
import { wrapLines } from './wrap-line.ts'

/**
 * Renders a plan in full, host by host in the predicted order: all reasons, files, units, rules and waits,
 * and the fault tolerance after each step. `columns` is the terminal width, or 0 without a terminal.
 */
export const forecastSteps = (forecast: ForecastShown, columns: number): string => {
  const parts = [
    `Plan for cluster ${forecast.cluster}\n`,
    table(
      ['HOST', 'ROLE', 'ADDRESS', 'INTERFACE'],
      forecast.roles.map((role) => [role.host, role.role, role.ip, role.iface]),
    ),
    section('Why', forecast.why.map(render)),
    section('Not chosen', forecast.runnersUp.map(render)),
    forecast.phases.some(({ lines }) => lines.length > 0)
      ? `${section('Steps', stepLinesOf(forecast))}${onFailure(forecast)
          .map((line) => `${line}\n`)
          .join('')}`
      : `${noSteps(forecast)}\n`,
    section(
      'Findings',
      forecast.findings.flatMap((finding) => findingLines([finding])),
    ),
  ]
  return wrapLines(cleanText(parts.filter((part) => part !== '').join('\n')).split('\n'), columns).join('\n')
}

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`

const HOW = { made: 'creates', changed: 'changes', removed: 'removes' } as const

const stepLinesOf = ({ phases }: ForecastShown): readonly string[] => {
  let number = 0
  return phases.flatMap((phase) => [
    ...phase.lines.flatMap((line) => {
      number += 1
      return [
        `${String(number).padStart(2)}  ${line.host}  ${render(line.does)}   why: ${render(line.why)}`,
        ...line.touches.map((touch) => `      ${HOW[touch.how]} ${touch.what} ${touch.name}`),
        ...line.waits.map(waitLine),
        `      after this: ${String(line.members)} ${line.members === 1 ? 'server' : 'servers'}, ${line.tolerates === 0 ? "can't lose any" : `can lose ${String(line.tolerates)}`}`,
      ]
    }),
    ...phase.waits.map(waitLine),
  ])
}

const waitLine = (wait: WaitShown): string =>
  `    WAIT ${wait.on.join(', ')}: ${render(wait.reason)}; ends when ${render(wait.endsWhen)}${asksAfter(wait)}`
