import { createMessage, type Message, type Time, wallClockOf } from '@drover/protocol'
import { type OpenWindow, openWindowAt, wantsOsMaintenance } from '@drover/protocol/maintenance'
import { formatNameList } from '@drover/protocol/summary'
import { commit } from '../../fleet/commit.ts'
import { hostsAwaitingReboot, latestOsRunsOf, osRunsOf } from '../../health/findings/os-updates.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readRuns, type RunRow } from '../../store/runs.ts'
import { planReboot } from '../../clusters/maintenance/plan-maintenance.ts'
import { planOsUpdate } from '../../clusters/maintenance/plan-os-update.ts'
import {
  type AutomaticChange,
  findUnhealthy,
  hasRunJustEnded,
  planAndAutoApprove,
  type PolicyDeps,
} from './auto-approve.ts'
import { findRoutineHold } from '../../fleet/state/holds.ts'

type Stage = Pick<AutomaticChange, 'kind' | 'by' | 'startedMessage' | 'plan'>

const UPDATE_APPROVER = 'osUpdates.install in the spec'
const REBOOT_APPROVER = 'osUpdates.reboot in the spec'

const windowOf = ({ spec: { upgrade } }: ClusterRow, now: Time): OpenWindow | null => {
  if (upgrade?.window === undefined) return null
  const clock = wallClockOf(upgrade.timeZone)
  return clock === null ? null : openWindowAt(upgrade.window, clock, now)
}

const rebootStage = (context: PolicyDeps, cluster: ClusterRow): Stage | null => {
  const hosts = hostsAwaitingReboot(context.state, cluster).map(({ name }) => name)
  if (cluster.spec.osUpdates?.reboot !== 'if-needed' || hosts.length === 0) return null
  const args = { cluster: cluster.name, hosts: formatNameList(hosts) }
  return {
    kind: 'reboot',
    by: REBOOT_APPROVER,
    startedMessage: createMessage('os-updates.rebooting', args),
    plan: () => planReboot(context, cluster, { ifNeeded: true, inWindow: true, by: REBOOT_APPROVER }),
  }
}

/** Returns what is left to do in the open window: the updates, then the reboots. */
const nextStage = (context: PolicyDeps, cluster: ClusterRow): Stage | null => {
  const window = windowOf(cluster, context.now())
  if (window === null || !wantsOsMaintenance(cluster.spec)) return null
  const runs = latestOsRunsOf(context.state, cluster)
  const runOf = (kind: RunRow['kind']): RunRow | undefined =>
    runs.find((run) => run.origin === 'os-updates' && run.kind === kind && run.startedAt >= window.openedAt)
  const install = cluster.spec.osUpdates?.install ?? 'none'
  const update = runOf('os-update')
  if (runOf('reboot') !== undefined) return null
  if (update !== undefined) return update.state.kind === 'done' ? rebootStage(context, cluster) : null
  if (install === 'none') return rebootStage(context, cluster)
  return {
    kind: 'os-update',
    by: UPDATE_APPROVER,
    startedMessage: createMessage('os-updates.begun', { cluster: cluster.name }),
    plan: () => planOsUpdate(context, cluster, { install, closesAt: window.closesAt, by: UPDATE_APPROVER }),
  }
}

/** Returns the policy's run as it ends, if it needs attention and its window has closed. A paused one stays. */
const endedWithWindow = ({ state, now }: PolicyDeps, cluster: ClusterRow): RunRow | null => {
  const run = state.runs.get(cluster.name)
  if (run?.origin !== 'os-updates' || run.state.kind !== 'asking') return null
  if ((windowOf(cluster, now())?.openedAt ?? Infinity) <= run.startedAt) return null
  return { ...run, state: { kind: 'failed', said: run.state.said }, endedAt: now() }
}

const endWithWindow = (context: PolicyDeps, cluster: ClusterRow): Promise<void> =>
  context.withLock(async () => {
    const run = endedWithWindow(context, cluster)
    if (run === null) return
    const said = createMessage('os-updates.ended', { cluster: cluster.name })
    await commit(context, {
      runs: [run],
      events: [{ at: context.now(), cluster: cluster.name, run: run.id, said }],
    })
    context.wake(cluster.name)
  })

const MAX_READ_RUNS = 50

const readOsRuns = async ({ db, state }: PolicyDeps, { name }: ClusterRow): Promise<void> => {
  const asOf = state.runs.get(name)
  const runs = await readRuns(db, { cluster: name, limit: MAX_READ_RUNS })
  osRunsOf(state).set(name, {
    asOf,
    runs: runs.filter(({ kind }) => kind === 'os-update' || kind === 'reboot'),
  })
}

/** A run's row is replaced with each step, but only its state matters here. */
const versionOf = (run: RunRow | undefined): string | undefined => run && `${run.id} ${run.state.kind}`

const hasRunsToReview = (context: PolicyDeps, cluster: ClusterRow): boolean => {
  const known = osRunsOf(context.state).get(cluster.name)?.asOf
  const isOutdated = versionOf(known) !== versionOf(context.state.runs.get(cluster.name))
  return (isOutdated && wantsOsMaintenance(cluster.spec)) || endedWithWindow(context, cluster) !== null
}

export const isOsMaintenanceDue = (context: PolicyDeps, cluster: ClusterRow): boolean =>
  hasRunsToReview(context, cluster) || nextStage(context, cluster) !== null

const findStageHold = ({ state }: PolicyDeps, { name }: ClusterRow, { kind }: Stage): string | undefined =>
  findRoutineHold(state, name, { kind, origin: 'os-updates' })

export const findOsMaintenanceHold = (context: PolicyDeps, cluster: ClusterRow): string | undefined => {
  const stage = hasRunsToReview(context, cluster) ? null : nextStage(context, cluster)
  return stage === null ? undefined : findStageHold(context, cluster, stage)
}

/**
 * Installs OS updates and then reboots hosts, each once per window, as the spec's `osUpdates` says. A host
 * that an earlier window has left down makes the cluster unhealthy, so no second one is taken out.
 */
export const maintainOs = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  await endWithWindow(context, cluster)
  await readOsRuns(context, cluster)
  const stage = nextStage(context, cluster)
  if (stage === null || findStageHold(context, cluster, stage) !== undefined) return
  const unhealthy = await findUnhealthy(context, cluster)
  if (unhealthy !== null && hasRunJustEnded(context, cluster)) return
  await planAndAutoApprove(context, cluster, {
    ...stage,
    task: 'os-updates',
    blockedMessage: (why): Message => createMessage('os-updates.blocked', { cluster: cluster.name, why }),
    plan: async () => unhealthy ?? stage.plan(),
  })
}
