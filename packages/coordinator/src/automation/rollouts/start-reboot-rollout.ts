import { DroverError, type HostId, type Json } from '@drover/protocol'
import type { RebootOptions } from '@drover/protocol/maintenance'
import { MAX_ROLLOUT_ITEMS, type StrategyRequest } from '@drover/protocol/rollouts'
import type { Context } from '../../fleet/context.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import { createRollout } from './create-rollout.ts'
import { memberHostsOf } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import { assertInNoCluster } from '../../clusters/maintenance/reboot-free-host.ts'

export type RebootRolloutRequest = {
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
