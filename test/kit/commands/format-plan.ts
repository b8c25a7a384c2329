import {
  type Plan,
  type HostId,
  type PlannedAction,
  type Finding,
  formatMessage,
  remedyFor,
  type Wait,
} from '@drover/protocol'
import { stepDefinitionOf } from '../../../packages/coordinator/src/core/planner/step-of.ts'
import type { PlannerHarness } from '../planner-harness/harness.ts'

/** Throws if the finding's advice has a gap where the planner should have passed a value. */
const formatFinding = ({ level, said: message }: Finding): string => {
  const remedy = remedyFor(message) ?? ''
  if (/\bCLUSTER\b| \?/.test(remedy)) throw new Error(`${message.code} advises: ${remedy}`)
  return `${level} ${formatMessage(message)}\n`
}

const nameOf = (harness: PlannerHarness, id: HostId): string =>
  [...harness.hosts.values()].find((host) => host.id === id)?.name ?? id

const waitText = (wait: Omit<Wait, 'kind'>): string =>
  `     WAIT ${formatMessage(wait.reason)}; ends when ${formatMessage(wait.endsWhen)}; ${wait.limit / 60_000} min\n`

const lineText = (harness: PlannerHarness, line: PlannedAction): string => {
  const does = formatMessage(stepDefinitionOf(line.action.kind).describe(line.action.params))
  return `  ${nameOf(harness, line.action.host).padEnd(6)} ${does}; ${formatMessage(line.action.why)}\n${line.waits.map(waitText).join('')}`
}

/**
 * Formats a plan for scenario output: the reasons for role choices, the phases with server count and failure
 * tolerance, and the findings.
 */
export const formatScenarioPlan = (harness: PlannerHarness, plan: Plan): string => {
  const phases = plan.phases.map((phase, index) => {
    const last = phase.lines.at(-1)
    const after = last === undefined ? '' : ` -> servers ${last.members}, tolerates ${last.tolerates}`
    return `phase ${index + 1}${after}\n${phase.lines.map((line) => lineText(harness, line)).join('')}${phase.waits.map(waitText).join('')}`
  })
  const why = plan.resolved.why.map((message) => `because ${formatMessage(message)}\n`)
  const others = plan.runnersUp.map((message) => `other ${formatMessage(message)}\n`)
  const findings = plan.findings.map((one) => formatFinding(one))
  return [
    ...why,
    ...others,
    ...phases,
    ...(phases.length === 0 ? ['nothing to do\n'] : []),
    ...findings,
  ].join('')
}
