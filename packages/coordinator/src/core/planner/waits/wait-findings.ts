import { nextStep, type Plan, say, type Wait } from '@drover/protocol'
import { LIMITS } from './wait.ts'

/** True for a wait that ends when a fatal finding clears. */
export const isFinding = ({ key }: Wait): boolean => key.startsWith('finding@')

/**
 * Adds a wait for each fatal finding during a run. It may clear on its own, e.g. when a port is freed or a
 * clock is set, so the operator isn't asked immediately. Plans have no such waits, because a fatal finding
 * prevents approval.
 */
export const withFindings = (plan: Plan): Plan => {
  const waits = plan.findings.flatMap(({ level, said, on }): readonly Wait[] =>
    level === 'fatal'
      ? [
          {
            key: `finding@${said.code}@${on.join()}`,
            reason: said,
            on,
            endsWhen: say('wait.finding.ends', { step: nextStep(said) ?? '' }),
            limit: LIMITS.finding,
            assume: {},
          },
        ]
      : [],
  )
  return waits.length === 0 ? plan : { ...plan, waits: [...waits, ...plan.waits] }
}
