import { type Finding, type Round, type PlannerInput, formatMessage, type Message } from '@drover/protocol'
import { stepDefinitionOf } from '../../../packages/coordinator/src/core/planner/step-of.ts'
import { hostNameOf } from '../../../packages/coordinator/src/core/planner/cluster-state/names.ts'

/** One line of a round's explanation: an action, wait or finding, with the host it concerns. */
export type ExplanationLine = {
  readonly kind: 'do' | 'wait' | Finding['level']
  readonly host: string
  readonly said: Message
  readonly because: Message | null
}

const namesOf = (input: PlannerInput, on: Finding['on']): string =>
  on.map((id) => hostNameOf(input, id)).join(', ')

/** Lists a round's actions, then its waits, then its findings, as structured lines. */
export const explainRound = (input: PlannerInput, plan: Round): readonly ExplanationLine[] => [
  ...plan.actions.map((action): ExplanationLine => ({
    kind: 'do',
    host: hostNameOf(input, action.host),
    said: stepDefinitionOf(action.kind).describe(action.params),
    because: action.why,
  })),
  ...plan.waits.map((wait): ExplanationLine => ({
    kind: 'wait',
    host: namesOf(input, wait.on.slice(0, 1)),
    said: wait.reason,
    because: wait.endsWhen,
  })),
  ...plan.findings.map((found): ExplanationLine => ({
    kind: found.level,
    host: namesOf(input, found.on.slice(0, 1)),
    said: found.said,
    because: null,
  })),
]

const lineOf = ({ kind, host, said: message, because }: ExplanationLine): string => {
  const what = `${kind.padEnd(5)} ${host.padEnd(10)} ${formatMessage(message)}`
  if (because === null) return what
  return `${what}   ${kind === 'wait' ? 'ends when' : 'why'}: ${formatMessage(because)}`
}

/** Formats explanation lines as readable text. */
export const formatExplanation = (lines: readonly ExplanationLine[]): string =>
  lines.map((line) => `${lineOf(line).trimEnd()}\n`).join('')
