import { nameOfProblem, REPORT_INCOMPLETE } from '@drover/protocol/health'
import { formatNameList } from '@drover/protocol/summary'
import {
  type ApplicationCondition,
  conditionOfProblem,
  wantsApplicationHealth,
} from './application-problems.ts'
import { verdictOfFindings } from './finding-verdicts.ts'
import type { ConditionHistory } from './history.ts'
import type { ConditionInput } from './input.ts'
import { failed, isTrue, NOT_APPLICABLE, PASSED, unknown, type Verdict } from './verdict.ts'

type Sources = {
  /** Whether the servers' reports on the applications are current. */
  readonly check: Verdict
  readonly before: ConditionHistory
}

/** A report that is cut needs one alert, and not one for each condition. */
const cutVerdictOf = (type: ApplicationCondition): Verdict =>
  unknown(REPORT_INCOMPLETE, type === 'WorkloadsAvailable' ? {} : { causedBy: REPORT_INCOMPLETE })

const verdictOf = (
  type: ApplicationCondition,
  input: ConditionInput,
  { check, before }: Sources,
): Verdict => {
  if (!wantsApplicationHealth(input.spec)) return NOT_APPLICABLE
  const found = verdictOfFindings(input.findings, type)
  if (!isTrue(found)) return found
  if (input.areApplicationsCut === true) return cutVerdictOf(type)
  if (!isTrue(check)) return check
  const problems = input.applications.filter((problem) => conditionOfProblem(problem) === type)
  const lasting = problems.filter(({ isLasting }) => isLasting)
  if (lasting.length > 0)
    return failed('ApplicationAffected', { subject: formatNameList(lasting.map(nameOfProblem)) })
  // An ordinary deployment changes nothing, but after a boot or a fault, each workload has to come back.
  return problems.length === 0 || before[type]?.status === 'True'
    ? PASSED
    : unknown('WorkloadsStarting', { subject: formatNameList(problems.map(nameOfProblem)) })
}

export const judgeApplications = (
  input: ConditionInput,
  sources: Sources,
): Readonly<Record<ApplicationCondition, Verdict>> => ({
  VolumesHealthy: verdictOf('VolumesHealthy', input, sources),
  WorkloadsAvailable: verdictOf('WorkloadsAvailable', input, sources),
  IngressCertificatesValid: verdictOf('IngressCertificatesValid', input, sources),
})
