import { type Finding, type Plan, type PlanInput, render, type Said } from '@drover/protocol'
import { stepOf } from './actions/step-of.ts'
import { nameOf } from './servers/name-of.ts'

/** One line of a round's explanation: an action, wait or finding, with the host it concerns. */
export type Explained = {
  readonly kind: 'do' | 'wait' | Finding['level']
  readonly host: string
  readonly said: Said
  readonly because: Said | null
}

const namesOf = (input: PlanInput, on: Finding['on']): string => on.map((id) => nameOf(input, id)).join(', ')

/** Lists a round's actions, then its waits, then its findings, as structured lines. */
export const explain = (input: PlanInput, plan: Plan): readonly Explained[] => [
  ...plan.actions.map((action): Explained => ({
    kind: 'do',
    host: nameOf(input, action.host),
    said: stepOf(action.kind).describe(action.params),
    because: action.why,
  })),
  ...plan.waits.map((wait): Explained => ({
    kind: 'wait',
    host: namesOf(input, wait.on.slice(0, 1)),
    said: wait.reason,
    because: wait.endsWhen,
  })),
  ...plan.findings.map((found): Explained => ({
    kind: found.level,
    host: namesOf(input, found.on.slice(0, 1)),
    said: found.said,
    because: null,
  })),
]

const lineOf = ({ kind, host, said, because }: Explained): string => {
  const what = `${kind.padEnd(5)} ${host.padEnd(10)} ${render(said)}`
  if (because === null) return what
  return `${what}   ${kind === 'wait' ? 'ends when' : 'why'}: ${render(because)}`
}

/** Formats explanation lines as readable text. */
export const explainText = (lines: readonly Explained[]): string =>
  lines.map((line) => `${lineOf(line).trimEnd()}\n`).join('')
