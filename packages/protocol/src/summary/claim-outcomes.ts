import type { PlannedRecovery } from '../resources/cluster-recovery.ts'

export const claimsStartingEmpty = ({ claims }: PlannedRecovery): readonly string[] =>
  claims.filter(({ outcome }) => outcome === 'empty').map(({ claim }) => claim)
