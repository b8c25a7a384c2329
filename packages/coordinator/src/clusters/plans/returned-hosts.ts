import type { HostId, ResolvedConfig } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Returns a cluster's resolved config for a plan that the operator will review, or undefined if there is no
 * such cluster. An automatically replaced host that is back online loses its `unasked` flag, so that the plan
 * wipes it and lists the data that will be deleted.
 */
export const configWithReturnedHosts = (
  { clusters, live }: FleetState,
  name: string,
): ResolvedConfig | undefined => {
  const resolved = clusters.get(name)?.settled
  if (resolved?.lost === undefined) return resolved
  const lost = Object.entries(resolved.lost).map(([id, { unasked, ...rest }]) => {
    const isBack = live.get(id as HostId)?.online === true
    return [id, isBack || unasked === undefined ? rest : { ...rest, unasked }] as const
  })
  return { ...resolved, lost: Object.fromEntries(lost) }
}
