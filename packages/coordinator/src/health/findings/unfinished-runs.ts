import { type Finding, formatMessage } from '@drover/protocol'
import { notice, warning } from './levels.ts'
import { awaitsPerson } from '../../core/run/activity.ts'
import { isRunInterrupted } from '../../core/run/run.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, recentRunsOf, serverHostsOf } from '../../fleet/state/queries.ts'
import { isMoveUnfinished, repeatingUpkeepOf } from '../../fleet/state/repeating-upkeep.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/** Reports the unfinished runs besides the one in front, which the status shows by itself. */
export const findRunsBeneath = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const front = state.runs.get(name)?.id ?? ''
  return recentRunsOf(state, name).flatMap((run) => {
    if (run.id === front) return []
    const args = { kind: run.kind, run: run.id }
    if (run.state.kind === 'waiting' || isRunInterrupted(run))
      return notice('finding.run-waits', { ...args, front })
    if (!awaitsPerson(run) || !('said' in run.state)) return []
    const level = run.state.kind === 'paused' ? notice : warning
    return level('finding.run-stopped', { ...args, why: formatMessage(run.state.said) })
  })
}

/** The stopped run has an alert of its own, so this only says what is unfinished and what happens next. */
export const findUnfinishedUpkeep = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const run = repeatingUpkeepOf(state, name)
  if (run === null) return []
  const isMove =
    run.origin === 'follow-addresses' || (run.origin !== 'repair' && isMoveUnfinished(state, name))
  return [notice(isMove ? 'finding.address-move-unfinished' : 'finding.repair-unfinished', { run: run.id })]
}

/** No policy replaces a server that an approval has given up already. */
export const findCancelledRepair = (
  state: FleetState,
  { name, resolved }: ClusterRow,
): readonly Finding[] => {
  const run = [state.runs.get(name), state.specRuns.get(name)].find((one) => one?.state.kind === 'cancelled')
  if (run === undefined || !mayGoAhead(state, name, 'needs-rest')) return []
  return serverHostsOf(state, resolved.roles)
    .filter((host) => resolved.lost?.[host.id] !== undefined && !isHostOnline(state, host))
    .map((host) => notice('finding.repair-cancelled', { host: host.name, run: run.id }, [host.id]))
}

/** Some hosts may still run pods from before the restore, and claims may have the snapshot's older volumes. */
export const findCancelledRestore = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const run = state.runs.get(name)
  if (run?.kind !== 'restore' || run.state.kind !== 'cancelled') return []
  const hasRestored = Object.entries(run.attempts).some(
    ([key, { done }]) => key.startsWith('k3s.restore@') && done > 0,
  )
  return hasRestored ? [warning('finding.restore-cancelled', { run: run.id })] : []
}
