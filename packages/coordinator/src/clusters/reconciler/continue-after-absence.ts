import { createMessage } from '@drover/protocol'
import { awaitsReturn, mayBeSwitchedOff } from '../../core/run/absence.ts'
import { transitionRun } from '../../core/run/run.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isOffline, serverIdsIn } from '../../fleet/state/queries.ts'

/**
 * Once a box is back, starts the time limits of its waits again, and continues a run that its absence
 * stopped.
 */
export const continueAfterAbsence = async (context: CommitDeps, row: ClusterRow): Promise<void> => {
  const { state } = context
  const cluster = row.name
  const run = state.runs.get(cluster)
  if (run?.endedAt !== null || run.kind === 'shutdown' || !mayBeSwitchedOff(row)) return
  const connectedAt = connectedSinceOf(state, row)
  if (connectedAt === null) return
  const waits = [...(state.waiting.get(cluster) ?? [])]
  if (waits.some(([, since]) => since < connectedAt))
    await commit(context, {
      waits: [{ cluster, since: new Map(waits.map(([key]) => [key, context.now()])) }],
    })
  // For the planner, a host is back only once it has reported.
  if (!awaitsReturn(run) || serverIdsIn(row.resolved.roles).every((id) => isOffline(state, id))) return
  await commit(context, {
    runs: [{ ...run, ...transitionRun(run, { kind: 'retried' }) }],
    events: [{ at: context.now(), cluster, run: run.id, said: createMessage('run.resumed', {}) }],
  })
  clearFirewallTrials(state.trials, cluster)
}
