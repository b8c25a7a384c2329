import type { PlannerInput } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'

/**
 * Returns `force: true` if the operator chose to delete the host's pods regardless of what blocks their
 * eviction.
 */
export const forceDrainParams = (
  { resolved }: PlannerInput,
  { id }: Pick<Member, 'id'>,
): { readonly force?: true } => (resolved.forced?.includes(id) === true ? { force: true } : {})
