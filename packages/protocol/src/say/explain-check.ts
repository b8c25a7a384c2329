import type { Said } from '../said.ts'
import { fill } from './render.ts'
import { CHECKS, type CheckCode, type CheckText } from './check-sentences.ts'

/** A check that a host doesn't pass, for people: what is so, why it matters, what fixes it. */
export type CheckExplained = Pick<CheckText, 'is' | 'why' | 'fix'>

/** The texts of a check with the arguments of its finding. */
export const explainCheck = (code: CheckCode, args: Said['args']): CheckExplained => {
  const { is, why, fix } = CHECKS[code]
  return { is: fill(is, args), why: fill(why, args), fix: fill(fix, args) }
}
