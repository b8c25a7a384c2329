import { createMessage, type Message, type Time, wallClockOf } from '@drover/protocol'
import { type OpenWindow, openWindowAt, wantsOsMaintenance } from '@drover/protocol/maintenance'
import { formatNameList } from '@drover/protocol/summary'
import { memberHostsOf } from '../../fleet/state/queries.ts'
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
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Stage = Pick<AutomaticChange, 'kind' | 'by' | 'startedMessage' | 'plan'>

const UPDATE_APPROVER = 'osUpdates.install in the spec'
const REBOOT_APPROVER = 'osUpdates.reboot in the spec'

const windowOf = ({ spec: { upgrade } }: ClusterRow, now: Time): OpenWindow | null => {
  if (upgrade?.window === undefined) return null
  const clock = wallClockOf(upgrade.timeZone)
  return clock === null ? null : openWindowAt(upgrade.window, clock, now)
}

const rebootStage = (context: PolicyDeps, cluster: ClusterRow): Stage | null => {
  const hosts = memberHostsOf(context.state, cluster.resolved.roles)
    .filter(({ facts }) => facts?.value.facts.rebootPending !== undefined)
    .map(({ name }) => name)
  if (cluster.spec.osUpdates?.reboot !== 'if-needed' || hosts.length === 0) return null
  const args = { cluster: cluster.name, hosts: formatNameList(hosts) }
  return {
    kind: 'reboot',
    by: REBOOT_APPROVER,
    startedMessage: createMessage('os-updates.rebooting', args),
    plan: () => planReboot(context, cluster, { ifNeeded: true, inWindow: true, by: REBOOT_APPROVER }),
  }
}

/** Returns what is left to do in the open window, judging by these runs: the updates, then the reboots. */
const nextStage = (context: PolicyDeps, cluster: ClusterRow, runs: readonly RunRow[]): Stage | null => {
  const window = windowOf(cluster, context.now())
  if (window === null) return null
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

/**
 * Whether the cluster's window is open and may have work left. A run that has failed holds back every later
 * window, until the operator retries or cancels it.
 */
export const isOsMaintenanceDue = (context: PolicyDeps, cluster: ClusterRow): boolean => {
  if (!wantsOsMaintenance(cluster.spec) || !mayGoAhead(context.state, cluster.name, 'needs-no-goal'))
    return false
  const last = context.state.runs.get(cluster.name)
  return nextStage(context, cluster, last === undefined ? [] : [last]) !== null
}

/** Installs OS updates and then reboots hosts, each once per window, as the spec's `osUpdates` says. */
export const maintainOs = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const runs = await readRuns(context.db, { cluster: cluster.name, origin: 'os-updates', limit: 2 })
  const stage = nextStage(context, cluster, runs)
  if (stage === null) return
  const unhealthy = await findUnhealthy(context, cluster)
  if (unhealthy !== null && hasRunJustEnded(context, cluster)) return
  await planAndAutoApprove(context, cluster, {
    ...stage,
    task: 'os-updates',
    blockedMessage: (why): Message => createMessage('os-updates.blocked', { cluster: cluster.name, why }),
    plan: async () => unhealthy ?? stage.plan(),
  })
}
