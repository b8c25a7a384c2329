import type { Message } from '../message.ts'
import { fillTemplate } from './format-message.ts'
import { HOST_CHECKS, type HostCheckCode, type HostCheckText } from './catalog/check-messages.ts'

/** The explanation of a failed host check: the problem, why it matters, and the fix. */
export type CheckExplanation = Pick<HostCheckText, 'is' | 'why' | 'fix'>

/** Fills in a host check's texts with the arguments of its finding. */
export const explainCheck = (code: HostCheckCode, args: Message['args']): CheckExplanation => {
  const { is, why, fix } = HOST_CHECKS[code]
  return { is: fillTemplate(is, args), why: fillTemplate(why, args), fix: fillTemplate(fix, args) }
}
