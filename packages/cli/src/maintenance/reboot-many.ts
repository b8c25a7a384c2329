import { formatNameList, type HostResponse } from '@drover/protocol'
import type { RebootOptions } from '@drover/protocol/maintenance'
import { pluralize } from '@drover/protocol/summary'
import { followRollout } from '../follow/follow-rollout.ts'
import { type RolloutOptions, strategyOf } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { describeStrategy } from '../render/resources/rollouts.ts'
import { confirmReboot, type MaintenanceFlags } from './run-plan.ts'
import { type ClusterTarget, hostsField, type Targets } from './targets.ts'
import { shouldFollow } from '../input/shared-options.ts'

const namesOf = (all: readonly { readonly name: string }[]): string[] => all.map(({ name }) => name)

/**
 * For `--if-needed`: leaves out the hosts and clusters that need no reboot, so that the canary really
 * reboots.
 */
const pendingTargets = ({ clusters, free }: Targets): Targets => {
  const isPending = ({ rebootPending }: HostResponse): boolean => rebootPending !== undefined
  return {
    clusters: clusters
      .map((cluster) => ({ ...cluster, hosts: cluster.hosts.filter(isPending) }))
      .filter(({ hosts }) => hosts.length > 0),
    free: free.filter(isPending),
  }
}

const losesApi = ({ servers, hosts }: ClusterTarget): boolean =>
  servers < 3 && hosts.some(({ role }) => role === 'server')

const summaryLines = ({ clusters, free }: Targets): readonly string[] => {
  const members = clusters.flatMap(({ hosts }) => hosts)
  const small = clusters.filter(losesApi)
  const offline = [...members, ...free].filter(({ online }) => !online)
  const line = (text: string, all: readonly { readonly name: string }[]): readonly string[] =>
    all.length === 0 ? [] : [`${text}: ${formatNameList(namesOf(all))}`]
  return [
    ...line(
      `Reboot ${pluralize(members.length, 'host')} in ${pluralize(clusters.length, 'cluster')}`,
      clusters,
    ),
    ...line(`Reboot ${pluralize(free.length, 'host')} in no cluster`, free),
    ...line('WARNING  With one or two servers, the API is unavailable while a server reboots', small),
    ...line('WARNING  Unreachable, so postponed or left out', offline),
  ]
}

/** Reboots several clusters, or several hosts that are in no cluster, as a rollout. */
export const rebootMany = async (
  io: Io,
  all: Targets,
  { options, ...flags }: MaintenanceFlags & RolloutOptions & { readonly options: RebootOptions },
): Promise<void> => {
  const { clusters, free } = options.ifNeeded === true ? pendingTargets(all) : all
  const strategy = strategyOf(flags)
  const targets = {
    clusters: clusters.map(({ name, hosts }) => ({ name, hosts: namesOf(hosts) })),
    freeHosts: namesOf(free),
  }
  printResult(io, { targets, rollout: null })
  const count = clusters.length + free.length
  if (count === 0) return io.out('No host needs a reboot.\n')
  io.out([...summaryLines({ clusters, free }), describeStrategy(strategy, count), ''].join('\n'))
  if (flags.dryRun === true) return
  await confirmReboot(io, 'Start this rollout?', flags)
  const rollout = await io.client().call('maintenance.reboot-many', {
    body: {
      clusters: clusters.map((cluster) => ({ name: cluster.name, ...hostsField(cluster) })),
      freeHosts: targets.freeHosts,
      ...options,
      strategy,
    },
  })
  io.out(`Rollout ${rollout.id} has started; follow it with: drover rollout status ${rollout.id}\n`)
  printResult(io, { targets, rollout })
  if (shouldFollow(io, flags)) await followRollout(io, rollout.id, { targets })
}
