import type { PlanInput } from '@drover/protocol'
import type { Member } from '../servers/members.ts'

/**
 * Returns `force: true` if the operator chose to delete the host's pods regardless of what blocks their
 * eviction.
 */
export const forceOf = ({ settled }: PlanInput, { id }: Pick<Member, 'id'>): { readonly force?: true } =>
  settled.forced?.includes(id) === true ? { force: true } : {}
