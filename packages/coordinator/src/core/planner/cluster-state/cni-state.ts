import type { PlannerInput } from '@drover/protocol'
import { membersOf } from './members.ts'

/** Each waiting host asks, so the members are searched once per round. */
const CACHE = new WeakMap<PlannerInput, boolean>()

/** True if any Node is Ready, which proves that the cluster has a CNI. */
export const hasReadyNode = (input: PlannerInput): boolean => {
  const found = CACHE.get(input) ?? membersOf(input).some(({ external }) => external.node === 'ready')
  CACHE.set(input, found)
  return found
}
