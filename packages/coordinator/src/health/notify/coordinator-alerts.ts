import { type Finding, formatMessage, type Message, remedyFor } from '@drover/protocol'
import { ensureFullStop, type Summary } from '@drover/protocol/summary'

/**
 * Turns the coordinator's own warnings into causes of alerts. Warnings with the same subject count as one
 * problem, which keeps its alert.
 */
export const coordinatorAlertsOf = (
  findings: readonly Finding[],
  subjectOf: (message: Message) => string,
): readonly Summary[] =>
  findings
    .filter(({ level }) => level !== 'note')
    .map(({ said }) => ({
      kind: 'finding',
      mark: 'ask',
      cluster: null,
      about: [subjectOf(said)],
      sentence: ensureFullStop(`Drover needs attention: ${formatMessage(said)}`),
      lines: [ensureFullStop(`Next: ${remedyFor(said) ?? ''}`)],
      to: null,
    }))
