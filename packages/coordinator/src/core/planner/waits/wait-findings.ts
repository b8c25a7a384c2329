import { remedyFor, type Round, createMessage, type Wait } from '@drover/protocol'
import { WAIT_LIMITS_MS } from './wait.ts'

/**
 * Adds a wait for each fatal finding during a run. It may clear on its own, e.g. when a port is freed or a
 * clock is set, so the operator isn't asked immediately. Plans have no such waits, because a fatal finding
 * prevents approval.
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
