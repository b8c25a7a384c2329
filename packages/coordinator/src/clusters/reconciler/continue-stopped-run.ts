import { createMessage, type Time } from '@drover/protocol'
import { awaitsReturn, mayBeSwitchedOff } from '../../core/run/absence.ts'
import { repeatDelayOf } from '../../core/run/repeat-upkeep.ts'
import { isRunInterrupted, transitionRun } from '../../core/run/run.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isOffline, openRunOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { repeatingUpkeepOf } from '../../fleet/state/repeating-upkeep.ts'
import { continuedDownloadsOf, preparationsOf, stoppedDownloadOf } from '../../hosts/releases/preparations.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { hasWaitedInVain } from '../../core/run/open-runs.ts'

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

type Repeats = { readonly run: string; count: number; dueAt: Time | null }

/** How often each cluster's upkeep has stopped. It isn't stored, so a restart begins with the shortest delay. */
const repeatsOf = defineFeatureState(() => new Map<string, Repeats>(), { onClusterDeleted: deleteKey })

/** Starts the delay of upkeep that has just stopped at a harmless step, and returns whether it is over. */
const isRepeatDue = ({ state, now }: CommitDeps, run: RunRow): boolean => {
  const { id, cluster } = run
  const known = repeatsOf(state).get(cluster)
  if (repeatingUpkeepOf(state, cluster) === null) {
    if (known !== undefined) known.dueAt = null
    return false
  }
  const repeats = known?.run === id ? known : { run: id, count: 0, dueAt: null }
  repeatsOf(state).set(cluster, repeats)
  if (repeats.dueAt === null) {
    repeats.dueAt = now() + repeatDelayOf(repeats.count)
    repeats.count += 1
  }
  // Waiting again for the same thing would only hide the alert, and hold a person's commands.
  const { actions = [], waits = [] } = state.plans.get(cluster) ?? {}
  const isStillWaiting = hasWaitedInVain(run) && actions.length === 0 && waits.length > 0
  return now() >= repeats.dueAt && !isStillWaiting && mayGoAhead(state, cluster, 'upkeep')
}

/**
 * Continues a run that has stopped only for a shutdown, its box's absence or a download, once that is over,
 * and upkeep whose harmless step has failed or whose wait is over, after a delay.
 */
export const continueStoppedRun = async (context: CommitDeps, row: ClusterRow): Promise<void> => {
  const { state } = context
  const cluster = row.name
  const run = openRunOf(state, cluster)
  if (run === null || run.kind === 'shutdown') return
  if (mayBeSwitchedOff(row)) await restartWaits(context, row)
  const download = finishedDownloadOf(state, row)
  if (!isRepeatDue(context, run) && download === null && !areHostsBack(state, row, run)) return
  const said = createMessage(isRunInterrupted(run) ? 'run.resumed.after-shutdown' : 'run.resumed')
  await commit(context, {
    runs: [{ ...run, ...transitionRun(run, { kind: 'retried' }) }],
    waits: [{ cluster, since: new Map() }],
    events: [{ at: context.now(), cluster, run: run.id, said }],
  })
  if (download !== null) continuedDownloadsOf(state).set(cluster, download)
  const repeats = repeatsOf(state).get(cluster)
  if (repeats !== undefined) repeats.dueAt = null
  clearFirewallTrials(state.trials, cluster)
}
