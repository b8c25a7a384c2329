import {
  buildPlanStepGroups,
  formatMessage,
  type PlanResponse,
  type PlanStepGroup,
  type WaitResponse,
} from '@drover/protocol'
import { formatWaitLimit, pluralize } from '@drover/protocol/summary'
import { joinLines, sanitizeText } from '../../sanitize-text.ts'
import { diffLines, effectLines, failurePolicyLines, noStepsReason, specDiffLines } from './plan-notes.ts'
import { findingLines } from './findings.ts'
import { renderTable } from '../text/columns.ts'
import { wrapLines } from '../text/wrap-line.ts'

/**
 * Renders a plan in full, host by host, with the order and numbers of the summary. Each step shows its
 * reason, the files, systemd units and firewall rules it changes with their diffs, what it waits for, and the
 * fault tolerance afterwards. `columns` is the terminal width, or 0 without a terminal.
 */
export const renderPlanDetails = (plan: PlanResponse, columns: number): string => {
  const parts = [
    `Plan for cluster ${plan.cluster}\n`,
    joinLines(effectLines(plan)),
    joinLines(specDiffLines(plan)),
    renderTable(
      ['HOST', 'ROLE', 'ADDRESS', 'INTERFACE'],
      plan.roles.map((role) => [role.host, role.role, role.ip, role.iface]),
    ),
    section('Why', plan.why.map(formatMessage)),
    section('Not chosen', plan.runnersUp.map(formatMessage)),
    plan.phases.some(({ lines }) => lines.length > 0)
      ? `${section('Steps', stepLinesOf(plan))}${joinLines([
          ...(plan.diffs === undefined ? [] : [NO_DIFF_NOTE]),
          ...failurePolicyLines(plan),
        ])}`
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

const NO_DIFF_NOTE =
  "Tokens, binaries, units and scripts are listed without a diff. A file that is already right isn't rewritten."

type Step = PlanResponse['phases'][number]['lines'][number]

/** Returns a function that lists what a step touches. A diff that several steps share is printed once. */
const createTouchLines = ({ diffs }: PlanResponse): ((step: Step) => readonly string[]) => {
  const printedOn = new Map<number, string>()
  return ({ host, touches }) =>
    touches.flatMap(({ how, what, name, diff: index = -1 }) => {
      const line = `      ${CHANGE_VERBS[how]} ${what} ${name}`
      const diff = diffs?.files[index]
      const first = printedOn.get(index)
      if (diff === undefined) return [line]
      if (first !== undefined) return [`${line} (same diff as on ${first})`]
      if (diff.lines.length > 0) printedOn.set(index, host)
      return [line, ...diffLines(diff).map((text) => `        ${text}`)]
    })
}

/** The plan lists all firewall tests together, although they don't run together. */
const batchNote = ({ kind, rounds }: PlanStepGroup): readonly string[] =>
  kind === 'firewall.stage' && rounds > 1
    ? [`      hosts take this step in ${String(rounds)} batches; each keeps its rules before the next begins`]
    : []

const stepLinesOf = (plan: PlanResponse): readonly string[] => {
  const steps = buildPlanStepGroups(plan, null).flatMap((group, at) =>
    group.why
      .flatMap(({ all }) => all)
      .map((step, index) => ({
        step,
        number: String(at + 1).padStart(2),
        notes: index === 0 ? batchNote(group) : [],
      })),
  )
  // A phase's own waits follow its last step. Only the first phase can be without steps.
  const waitsAfter = new Map(plan.phases.map(({ lines, waits }) => [lines.at(-1), waits.map(waitLine)]))
  const touchLines = createTouchLines(plan)
  return [
    ...(waitsAfter.get(undefined) ?? []),
    ...steps.flatMap(({ step, number, notes }) => [
      `${number}  ${step.host}  ${formatMessage(step.does)}   why: ${formatMessage(step.why)}`,
      ...notes,
      ...touchLines(step),
      ...step.waits.map(waitLine),
      ...(step.class === 'prepare' || step.class === 'observe'
        ? []
        : [
            `      after this: ${pluralize(step.members, 'server')}, tolerates ${pluralize(step.tolerates, 'failure')}`,
          ]),
      ...(waitsAfter.get(step) ?? []),
    ]),
  ]
}

const waitLine = (wait: WaitResponse): string =>
  `    WAIT ${wait.on.join(', ')}: ${formatMessage(wait.reason)}; ends when ${formatMessage(wait.endsWhen)}${formatWaitLimit(wait)}`
