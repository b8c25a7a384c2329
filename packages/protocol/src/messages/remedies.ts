import type { Message } from '../message.ts'
import { FINDINGS } from './catalog/all-messages.ts'
import { HOST_CHECKS, type HostCheckCode, type HostCheckText } from './catalog/check-messages.ts'
import { NO_ACTION } from './catalog/definition.ts'
import { fillTemplate } from './fill-template.ts'
import { fillAdvice } from './remedy.ts'

/** Returns the formatted remedy for a finding, or null if the message is not a finding. */
export const remedyFor = ({ code, args, nextStep }: Message): string | null => {
  const finding = FINDINGS.get(code)
  if (finding === undefined) return nextStep ?? null
  // Findings that older releases stored may not name their cluster or their hosts.
  return fillAdvice(finding.fix, finding, { cluster: 'CLUSTER', without: 'HOST', ...args })
}

/** True for a finding whose remedy only says that there is nothing to do. */
export const isInformationalFinding = ({ code }: Message): boolean => FINDINGS.get(code)?.fix === NO_ACTION

/** True for a finding that suggests an improvement of a healthy cluster. */
export const isAdvice = ({ code }: Pick<Message, 'code'>): boolean => FINDINGS.get(code)?.isAdvice === true

/** The explanation of a failed host check: the problem, why it matters, and the fix. */
type CheckExplanation = Pick<HostCheckText, 'is' | 'why' | 'fix'>

/** Fills in a host check's texts with the arguments of its finding. */
export const explainCheck = (code: HostCheckCode, args: Message['args']): CheckExplanation => {
  const { is, why, fix } = HOST_CHECKS[code]
  return { is: fillTemplate(is, args), why: fillTemplate(why, args), fix: fillTemplate(fix, args) }
}

/** True for a finding about a value in the spec that has to change because hosts have moved. */
export const isRenumbering = ({ code }: Pick<Message, 'code'>): boolean =>
  code.startsWith('finding.renumbered')
