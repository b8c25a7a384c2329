import type { HostId, Settled } from '@drover/protocol'
import type { World } from '../world/world.ts'

/**
 * Returns a cluster's resolved config for a plan that the operator will review, or undefined if there is no
 * such cluster. Automatically replaced hosts that are back online lose their `unasked` flag, so that the plan
 * cleans them up and shows what is lost with them.
 */
export const askOfReturned = ({ clusters, live }: World, name: string): Settled | undefined => {
  const settled = clusters.get(name)?.settled
  if (settled?.lost === undefined) return settled
  const lost = Object.entries(settled.lost).map(([id, { unasked, ...rest }]) => {
    const isBack = live.get(id as HostId)?.online === true
    return [id, isBack || unasked === undefined ? rest : { ...rest, unasked }] as const
  })
  return { ...settled, lost: Object.fromEntries(lost) }
}
