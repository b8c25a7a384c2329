import { createMessage } from '@drover/protocol'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES, RebootOptionsSchema } from '@drover/protocol/maintenance'
import type { Context } from '../../context/context.ts'
import type { ItemProgress, Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import { isRunOver } from '../../core/run/run.ts'
import { planReboot } from '../../operations/maintenance/plan-maintenance.ts'
import { openRebootOf, rebootFreeHost, rebootOf } from '../../operations/maintenance/reboot-free-host.ts'
import { clusterOfHost } from '../../state/fleet-state.ts'
import { readLastHostReboot } from '../../store/host-reboots.ts'
import type { HostRow } from '../../store/hosts.ts'
import { approverOf, itemRunProgress, startItemRun } from '../item-run.ts'
import type { RolloutKind } from './kind.ts'

const NOT_NEEDED: ItemProgress = { state: 'skipped', message: createMessage('rollout.item.no-reboot') }
const NOT_FREE: ItemProgress = { state: 'skipped', message: createMessage('rollout.item.not-free') }

const startCluster = (context: Context, rollout: Rollout, item: RolloutItem): Promise<ItemProgress> =>
  startItemRun(context, { rollout, item }, async () => {
    const cluster = context.state.clusters.get(item.name)
    if (cluster === undefined) return { state: 'skipped', message: createMessage('rollout.item.deleted') }
    const stored = await planReboot(context, cluster, {
      ...RebootOptionsSchema.parse(rollout.params),
      hosts: item.hosts.length === 0 ? undefined : item.hosts,
      by: approverOf(rollout),
      dryRun: true,
    })
    const { phases, findings } = stored.forecast
    const hasWork =
      phases.some(({ lines }) => lines.length > 0) || findings.some(({ level }) => level === 'fatal')
    return hasWork ? stored : NOT_NEEDED
  })

const freeHostOf = ({ state }: Context, { hosts: [id] }: RolloutItem): HostRow | undefined =>
  id === undefined || clusterOfHost(state, id) !== null ? undefined : state.hosts.get(id)

/** The item's params are the host's boot when the rollout was created, so a second start changes nothing. */
const startHost = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<ItemProgress> => {
  const host = freeHostOf(context, item)
  if (host === undefined) return NOT_FREE
  const begun = await readLastHostReboot(context.db, host.id, rollout.createdAt)
  if (begun !== null && rebootOf(host, begun).state !== 'failed') return { state: 'running' }
  const { state } = await rebootFreeHost(context, host.name, {
    ifNeeded: RebootOptionsSchema.parse(rollout.params).ifNeeded,
    by: approverOf(rollout),
    ...(typeof item.params === 'string' ? { boot: item.params } : {}),
  })
  return state === 'not-needed' ? NOT_NEEDED : { state: 'running' }
}

const hostProgress = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<ItemProgress> => {
  const host = freeHostOf(context, item)
  if (host === undefined) return NOT_FREE
  const order = openRebootOf(context.state, host) ?? (await readLastHostReboot(context.db, host.id, 0))
  if (order === null) return NOT_NEEDED
  const { state, message } = rebootOf(host, order)
  if (state === 'done') return { state }
  if (message !== null)
    return { state: 'failed', message: createMessage('rollout.item.error', { why: message }) }
  const { timeoutMinutes = DEFAULT_REBOOT_TIMEOUT_MINUTES } = RebootOptionsSchema.parse(rollout.params)
  const seconds = timeoutMinutes * 60
  return context.now() - Math.max(order.createdAt, context.startedAt) > seconds * 1000
    ? { state: 'failed', message: createMessage('rollout.item.reboot-overdue', { seconds }) }
    : { state: 'running' }
}

/** Reboots each cluster in a run of its own, and each host that is in no cluster with a single order. */
export const REBOOT_KIND: RolloutKind = {
  start: (context, rollout, item) =>
    (item.cluster === null ? startHost : startCluster)(context, rollout, item),
  progress: (context, rollout, item) =>
    (item.cluster === null ? hostProgress : itemRunProgress)(context, rollout, item),
  // These plans aren't reviewed, so they must not replace a run that someone still means to finish.
  obstacle: ({ state }, rollout, { cluster }) => {
    const run = state.runs.get(cluster ?? '')
    if (run === undefined || isRunOver(run) || run.state.kind === 'cancelled') return null
    return run.approvedBy === approverOf(rollout)
      ? null
      : { state: 'postponed', message: createMessage('rollout.item.unfinished-run', { run: run.id }) }
  },
}
