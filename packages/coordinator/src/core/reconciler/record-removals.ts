// Decides when a cluster's stored config drops the hosts that have left.
import type { HostId, PlannerInput, ResolvedConfig } from '@drover/protocol'
import { resolvedWithoutRemovedHosts } from '../planner/cluster-state/without-removed-hosts.ts'
import { withLostHosts } from '../planner/membership/replace-host-lost-hosts.ts'

/** Returns the config to store. A lost host that came back is a member only within a round. */
export const resolvedAfterRemovals = (rawInput: PlannerInput): ResolvedConfig => {
  if (rawInput.resolved.lost === undefined) return resolvedWithoutRemovedHosts(rawInput)
  const input = withLostHosts(rawInput)
  const { lost } = resolvedWithoutRemovedHosts(input)
  const { lost: _before, ...rest } = resolvedWithoutRemovedHosts({ ...rawInput, view: input.view })
  return lost === undefined ? rest : { ...rest, lost }
}

/** A host may only seem to be gone while it runs a step, or while nobody reports etcd's members. */
const isRemovalConfirmed = ({ open, resolved, view }: PlannerInput, id: HostId): boolean =>
  !open.some(({ host, change }) => host === id || change === id) &&
  (resolved.etcd === undefined ||
    resolved.roles[id] !== 'server' ||
    view.hosts[id]?.external.listed === 'none')

const countLost = ({ lost = {} }: ResolvedConfig): number => Object.keys(lost).length

/**
 * Returns the config to store before a run has ended, or null if it stays. A removed host is then free, and
 * doesn't count as a member again if the servers that report its removal go down.
 */
export const resolvedAfterConfirmedRemovals = (input: PlannerInput): ResolvedConfig | null => {
  const resolved = resolvedAfterRemovals(input)
  const removed = (input.resolved.leaving ?? []).filter((id) => !Object.hasOwn(resolved.roles, id))
  const hasChanged = removed.length > 0 || countLost(resolved) < countLost(input.resolved)
  return hasChanged && removed.every((id) => isRemovalConfirmed(withLostHosts(input), id)) ? resolved : null
}
