import { remedyFor, type Round, createMessage, type Wait } from '@drover/protocol'
import { WAIT_LIMITS_MS } from './wait.ts'

/**
 * Turns each fatal finding that appears while a plan is executing into a wait, instead of asking the operator
 * at once. It may clear on its own, e.g. when a port is freed or a clock is set. Before approval there are no
 * such waits, because a fatal finding prevents approval.
 */
export const withFindingWaits = (plan: Round): Round => {
  const waits = plan.findings.flatMap(({ level, said: message, on }): readonly Wait[] =>
    level === 'fatal'
      ? [
          {
            kind: 'finding',
            key: `finding@${message.code}@${on.join()}`,
            reason: message,
            on,
            endsWhen: createMessage('wait.finding.ends', { step: remedyFor(message) ?? '' }),
            limit: WAIT_LIMITS_MS.finding,
            assume: {},
          },
        ]
      : [],
  )
  return waits.length === 0 ? plan : { ...plan, waits: [...waits, ...plan.waits] }
}
