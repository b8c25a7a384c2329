import { createMessage } from '@drover/protocol'
import { awaitsReturn, mayBeSwitchedOff } from '../../core/run/absence.ts'
import { transitionRun } from '../../core/run/run.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isOffline, openRunOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { continuedDownloadsOf, preparationsOf, stoppedDownloadOf } from '../../hosts/releases/preparations.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Once a box is back, starts the time limits of its waits again. */
const restartWaits = async (context: CommitDeps, row: ClusterRow): Promise<void> => {
  const connectedAt = connectedSinceOf(context.state, row) ?? -Infinity
  const waits = [...(context.state.waiting.get(row.name) ?? [])]
  if (waits.some(([, since]) => since < connectedAt))
    await commit(context, {
      waits: [{ cluster: row.name, since: new Map(waits.map(([key]) => [key, context.now()])) }],
    })
}

/** Returns the key of the download that has stopped the run, once the connected hosts have got its files. */
const finishedDownloadOf = (state: FleetState, cluster: ClusterRow): string | null => {
  const preparation = preparationsOf(state).get(cluster.name)
  if (preparation === undefined || preparation.key !== stoppedDownloadOf(state, cluster)?.key) return null
  const hosts = [...preparation.downloads.keys()].filter((id) => !isOffline(state, id))
  const isPrepared = hosts.every((id) => preparation.results.get(id)?.state === 'prepared')
  return hosts.length > 0 && isPrepared ? preparation.key : null
}

/** Continues a run that has stopped only for its box's absence or for a download, once that is over. */
export const continueStoppedRun = async (context: CommitDeps, row: ClusterRow): Promise<void> => {
  const { state } = context
  const cluster = row.name
  const run = openRunOf(state, cluster)
  if (run === null || run.kind === 'shutdown') return
  if (mayBeSwitchedOff(row)) await restartWaits(context, row)
  // For the planner, a host is back only once it has reported.
  const isBack = awaitsReturn(run) && serverIdsIn(row.resolved.roles).some((id) => !isOffline(state, id))
  const download = finishedDownloadOf(state, row)
  if (!isBack && download === null) return
  await commit(context, {
    runs: [{ ...run, ...transitionRun(run, { kind: 'retried' }) }],
    waits: [{ cluster, since: new Map() }],
    events: [{ at: context.now(), cluster, run: run.id, said: createMessage('run.resumed', {}) }],
  })
  if (download !== null) continuedDownloadsOf(state).set(cluster, download)
  clearFirewallTrials(state.trials, cluster)
}
