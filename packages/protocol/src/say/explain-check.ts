import type { Said } from '../said.ts'
import { fill } from './render.ts'
import { CHECKS, type CheckCode, type CheckText } from './check-sentences.ts'

/** The explanation of a failed host check: the problem, why it matters, and the fix. */
export type CheckExplained = Pick<CheckText, 'is' | 'why' | 'fix'>

/** Fills in a host check's texts with the arguments of its finding. */
export const explainCheck = (code: CheckCode, args: Said['args']): CheckExplained => {
  const { is, why, fix } = CHECKS[code]
  return { is: fill(is, args), why: fill(why, args), fix: fill(fix, args) }
}
