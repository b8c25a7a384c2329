import * as z from 'zod'
import {
  createMessage,
  DroverError,
  formatNameList,
  type HostId,
  type Json,
  type Plan,
} from '@drover/protocol'
import {
  DEFAULT_REBOOT_TIMEOUT_MINUTES,
  type RebootOptions,
  RebootOptionsSchema,
} from '@drover/protocol/maintenance'
import { MAX_ROLLOUT_ITEMS, type StrategyRequest } from '@drover/protocol/rollouts'
import type { Context } from '../../../fleet/context.ts'
import type { ItemProgress, Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import { isRunOver } from '../../../core/run/run.ts'
import { planReboot } from '../../../clusters/maintenance/plan-maintenance.ts'
import {
  assertInNoCluster,
  openRebootOf,
  rebootFreeHost,
  rebootOf,
} from '../../../clusters/maintenance/reboot-free-host.ts'
import { clusterOfHost, isOffline, memberHostsOf } from '../../../fleet/state/queries.ts'
import { readLastHostReboot } from '../../../store/orders.ts'
import type { HostRow } from '../../../store/hosts.ts'
import { approverOf, itemRunProgress, originOf, startItemRun } from '../item-run.ts'
import type { RolloutKind } from './kind.ts'
import { createRollout } from '../create-rollout.ts'

const NOT_NEEDED: ItemProgress = { state: 'skipped', message: createMessage('rollout.item.no-reboot') }
const NOT_FREE: ItemProgress = { state: 'skipped', message: createMessage('rollout.item.not-free') }

/** The params of a cluster's item: the boot ID of each host when the rollout was created. */
const BootsSchema = z.record(z.string(), z.string().nullable()).catch({})

/**
 * Returns the hosts of a cluster's item that haven't rebooted since the rollout was created, and that need or
 * may need a reboot.
 */
const remainingHostsOf = ({ state }: Context, rollout: Rollout, item: RolloutItem): readonly HostRow[] => {
  const boots = BootsSchema.parse(item.params)
  const { ifNeeded } = RebootOptionsSchema.parse(rollout.params)
  return memberHostsOf(state, state.clusters.get(item.cluster ?? '')?.resolved.roles ?? {}).filter(
    ({ id, facts }) =>
      boots[id] === (facts?.boot ?? null) &&
      (ifNeeded !== true || isOffline(state, id) || facts?.value.facts.rebootPending !== undefined),
  )
}

/** Postpones an item while all of its remaining hosts are offline. */
const offlineHostsObstacleOf = (context: Context, rollout: Rollout, item: RolloutItem): Obstacle | null => {
  const left = remainingHostsOf(context, rollout, item)
  if (left.length === 0 || left.some(({ id }) => !isOffline(context.state, id))) return null
  const hosts = formatNameList(left.map(({ name }) => name))
  return { state: 'postponed', message: createMessage('rollout.item.not-rebooted', { hosts }) }
}

/** Chooses the hosts to reboot. A later attempt takes only the online hosts that earlier attempts missed. */
const chooseHosts = (
  context: Context,
  rollout: Rollout,
  item: RolloutItem,
): readonly HostId[] | undefined => {
  if (item.attempt <= 1 || item.params === null) return item.hosts.length === 0 ? undefined : item.hosts
  return remainingHostsOf(context, rollout, item).flatMap(({ id }) =>
    isOffline(context.state, id) ? [] : [id],
  )
}

const hasWork = ({ phases, findings }: Plan): boolean =>
  phases.some(({ lines }) => lines.length > 0) || findings.some(({ level }) => level === 'fatal')

const startCluster = (context: Context, rollout: Rollout, item: RolloutItem): Promise<ItemProgress> => {
  const hosts = chooseHosts(context, rollout, item)
  const hasMoreWork = item.attempt > 1 && item.params !== null && hosts?.length !== 0
  return startItemRun(context, { rollout, item, hasMoreWork }, async () => {
    const cluster = context.state.clusters.get(item.name)
    if (cluster === undefined) return { state: 'skipped', message: createMessage('rollout.item.deleted') }
    const options = { ...RebootOptionsSchema.parse(rollout.params), hosts, by: approverOf(rollout) }
    const stored =
      hosts?.length === 0 ? null : await planReboot(context, cluster, { ...options, dryRun: true })
    if (stored !== null && hasWork(stored.plan)) return stored
    const obstacle = offlineHostsObstacleOf(context, rollout, item)
    return obstacle === null ? NOT_NEEDED : { ...obstacle, state: 'postponed' }
  })
}

const freeHostOf = ({ state }: Context, { hosts: [id] }: RolloutItem): HostRow | undefined =>
  id === undefined || clusterOfHost(state, id) !== null ? undefined : state.hosts.get(id)

/**
 * Reboots a host that is in no cluster. The item's params hold the host's boot ID from when the rollout was
 * created, so starting the item twice doesn't reboot the host twice.
 */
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
  isUnfinished: async (context, rollout, item) => remainingHostsOf(context, rollout, item).length > 0,
  obstacle: (context, rollout, item) => {
    const run = context.state.runs.get(item.cluster ?? '')
    const isFinished = run === undefined || isRunOver(run) || run.state.kind === 'cancelled'
    // These plans aren't reviewed, so they must not replace a run that someone still means to finish.
    return isFinished || run.origin === originOf(rollout)
      ? offlineHostsObstacleOf(context, rollout, item)
      : { state: 'postponed', message: createMessage('rollout.item.unfinished-run', { run: run.id }) }
  },
}

type RebootRolloutRequest = {
  /** An empty `hosts` stands for all members. */
  readonly clusters: readonly { readonly cluster: string; readonly hosts: readonly HostId[] }[]
  readonly freeHosts: readonly HostRow[]
  readonly options: RebootOptions
  readonly strategy: StrategyRequest | undefined
  readonly by: string
}

const bootsOf = ({ state }: Context, { cluster, hosts }: RebootRolloutRequest['clusters'][number]): Json =>
  Object.fromEntries(
    memberHostsOf(state, state.clusters.get(cluster)?.resolved.roles ?? {})
      .filter(({ id }) => hosts.length === 0 || hosts.includes(id))
      .map(({ id, facts }) => [id, facts?.boot ?? null]),
  )

/** Starts a rollout with one item for each cluster, and one for each host that is in no cluster. */
export const startRebootRollout = (context: Context, request: RebootRolloutRequest): Promise<Rollout> => {
  const { clusters, freeHosts, options, strategy, by } = request
  for (const host of freeHosts) assertInNoCluster(context.state, host)
  const hosts = freeHosts.map(({ id, name, facts }) => ({
    name: `host/${name}`,
    hosts: [id],
    params: facts?.boot ?? null,
  }))
  const names = new Set([...clusters.map(({ cluster }) => cluster), ...hosts.map(({ name }) => name)])
  if (names.size === 0 || names.size > MAX_ROLLOUT_ITEMS || names.size < clusters.length + hosts.length)
    throw new DroverError(
      'request.invalid',
      `name 1 to ${String(MAX_ROLLOUT_ITEMS)} clusters or hosts, each only once`,
    )
  return createRollout(context, {
    kind: 'reboot',
    title: options.ifNeeded === true ? 'reboot the hosts that need it' : 'reboot hosts',
    params: options as Json,
    items: [...clusters.map((item) => ({ ...item, params: bootsOf(context, item) })), ...hosts],
    strategy,
    by,
  })
}
