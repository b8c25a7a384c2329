import { type Condition, FINDINGS } from '@drover/protocol'
import type { Findings } from './input.ts'
import { failed, PASSED, type Verdict } from './verdict.ts'

const findingsOf = (findings: Findings, type: Condition['type']): Findings =>
  findings.filter(({ level, said }) => level !== 'note' && FINDINGS.get(said.code)?.condition?.type === type)

/** Returns the codes of the warnings and errors that belong to a condition. */
export const findingCodesOf = (findings: Findings, type: Condition['type']): string[] => [
  ...new Set(findingsOf(findings, type).map(({ said }) => said.code)),
]

/** Returns a False verdict if one of the findings fails this condition, and otherwise a True verdict. */
export const verdictOfFindings = (findings: Findings, type: Condition['type']): Verdict => {
  for (const { said: finding, on: hosts } of findingsOf(findings, type)) {
    const { condition: { reason, hasCommand } = {}, remedy } = FINDINGS.get(finding.code) ?? {}
    if (reason !== undefined)
      return failed(reason, { finding, hosts, ...(hasCommand && remedy && { fix: { remedy } }) })
  }
  return PASSED
}

/** Judges conditions by the findings alone. That is all that a condition without a check of its own needs. */
export const verdictsOfFindings = <T extends Condition['type']>(
  findings: Findings,
  types: readonly T[],
): Readonly<Record<T, Verdict>> =>
  Object.fromEntries(types.map((type) => [type, verdictOfFindings(findings, type)])) as Record<T, Verdict>
