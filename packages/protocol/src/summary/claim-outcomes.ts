import type { PlannedRecovery } from '../resources/cluster-recovery.ts'
import type { PlanResponse } from '../resources/plan.ts'
import type { ClaimOutcome } from '../volumes/claim-outcome.ts'

export const claimsStartingEmpty = ({ claims }: PlannedRecovery): readonly string[] =>
  claims.filter(({ outcome }) => outcome === 'empty').map(({ claim }) => claim)

/** Leaves out the claims that have simply kept their data. */
export const affectedClaims = (claims: readonly ClaimOutcome[]): readonly ClaimOutcome[] =>
  claims.filter(({ outcome, result }) => outcome !== 'kept' || result !== 'done')

/** Says what has become of a claim in an approved recovery. */
export const describeClaimResult = ({ claim, outcome, result, host = '', reason }: ClaimOutcome): string => {
  if (result === undefined) return `${claim} isn't restored yet.`
  if (result === 'left') return `${claim} has no volume: ${reason ?? ''}.`
  if (reason !== undefined || host === '') return `${claim} needs no volume any more.`
  return `${claim} ${outcome === 'empty' ? 'has started empty' : 'is restored'} on ${host}.`
}

const NEEDS_SUCCESSOR = new Set(['finding.lost-named', 'finding.no-server', 'finding.needs-successor'])

/** True for the plan of a recovery that can't be approved until a successor is named, or the cluster shrinks. */
export const lacksSuccessor = ({ findings }: PlanResponse): boolean =>
  findings.some(({ said }) => NEEDS_SUCCESSOR.has(said.code))
