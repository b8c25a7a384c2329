import { isChanging, isWaitingForTurn } from '../../core/rollouts/rollout.ts'
import { specHoldOf } from '../../core/run/purpose.ts'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findClusterItem, findPatchRollout } from './release-rollouts.ts'
import { isDbRestoreUnconfirmed, isSuperseded } from '../../fleet/state/recovery.ts'
import { openRunsOf } from '../../fleet/state/queries.ts'
import { describeHold, findRoutineHold } from '../../fleet/state/holds.ts'

/**
 * Returns a reason to wait if the cluster is in another rollout, or null. That rollout would mistake a new
 * k3s version for a newer spec, and is still watching the clusters of its current wave.
 */
const findRolloutHold = (state: FleetState, name: string, version: string): string | null => {
  const own = findPatchRollout(state, version)
  const rollout = [...state.rollouts.values()].find((other) => {
    const item = findClusterItem(other, name)
    if (other === own || item === undefined) return false
    return (
      isWaitingForTurn(item) || isChanging(item) || (other.state === 'running' && item.wave === other.wave)
    )
  })
  return rollout === undefined ? null : `the cluster is in rollout ${rollout.id}`
}

const findRunHold = (state: FleetState, name: string): string | null => {
  const specRun = state.specRuns.get(name)
  // A patch is a rollout, and those wait for a run that a person has paused.
  if (openRunsOf(state, name).some((run) => run.state.kind === 'paused')) return describeHold(state, name)
  const hold = findRoutineHold(state, name, { kind: 'spec', origin: 'auto-patch' }) ?? specHoldOf(specRun)
  if (hold !== null) return hold
  return specRun !== undefined && agentsSkippedBy(specRun).length > 0
    ? 'a host has yet to catch up with the spec'
    : null
}

/** Returns why a cluster can't get a patch release automatically even in its window, or null. */
export const findPatchHold = (state: FleetState, { name }: ClusterRow, version: string): string | null => {
  if (isSuperseded(state)) return 'another coordinator has taken over'
  if (isDbRestoreUnconfirmed(state))
    return "the coordinator's database is from a backup: check it, then run drover recovery confirm"
  return findRunHold(state, name) ?? findRolloutHold(state, name, version)
}
