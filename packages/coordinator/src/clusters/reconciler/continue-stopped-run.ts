import { createMessage } from '@drover/protocol'
import { awaitsReturn, mayBeSwitchedOff } from '../../core/run/absence.ts'
import { isRunInterrupted, transitionRun } from '../../core/run/run.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isOffline, openRunOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { continuedDownloadsOf, preparationsOf, stoppedDownloadOf } from '../../hosts/releases/preparations.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'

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

const areHostsBack = (state: FleetState, { uid, resolved }: ClusterRow, run: RunRow): boolean => {
  if (isRunInterrupted(run)) return !state.shutdowns.has(uid)
  // For the planner, a host is back only once it has reported.
  return awaitsReturn(run) && serverIdsIn(resolved.roles).some((id) => !isOffline(state, id))
}

/** Continues a run that has stopped only for a shutdown, its box's absence or a download, once that is over. */
export const continueStoppedRun = async (context: CommitDeps, row: ClusterRow): Promise<void> => {
  const { state } = context
  const cluster = row.name
  const run = openRunOf(state, cluster)
  if (run === null || run.kind === 'shutdown') return
  if (mayBeSwitchedOff(row)) await restartWaits(context, row)
  const download = finishedDownloadOf(state, row)
  if (download === null && !areHostsBack(state, row, run)) return
  const said = createMessage(isRunInterrupted(run) ? 'run.resumed.after-shutdown' : 'run.resumed')
  await commit(context, {
    runs: [{ ...run, ...transitionRun(run, { kind: 'retried' }) }],
    waits: [{ cluster, since: new Map() }],
    events: [{ at: context.now(), cluster, run: run.id, said }],
  })
  if (download !== null) continuedDownloadsOf(state).set(cluster, download)
  clearFirewallTrials(state.trials, cluster)
}
