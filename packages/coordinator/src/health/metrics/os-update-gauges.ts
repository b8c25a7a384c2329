import type { Overview } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { memberHostsOf } from '../../fleet/state/fleet-state.ts'

type Source = { readonly context: Pick<Context, 'state'>; readonly live: Overview }
type Samples = readonly (readonly [Readonly<Record<string, string>>, number])[]

const pendingReboots = ({ live }: Source): Samples =>
  [...Map.groupBy(live.hosts, ({ cluster }) => cluster ?? '')].map(([cluster, hosts]) => [
    { cluster },
    hosts.filter(({ rebootPending }) => rebootPending).length,
  ])

const oldestUpdates = ({ context: { state } }: Source): Samples =>
  [...state.clusters.values()].flatMap(({ name, spec, resolved }): Samples => {
    const times = memberHostsOf(state, resolved.roles)
      .map(({ facts }) => facts?.value.facts.osUpdates)
      .filter((status) => status?.isUnsupported !== true)
      .map((status) => status?.last?.at ?? 0)
    const isUsed = (spec.osUpdates?.install ?? 'none') !== 'none' || times.some((at) => at > 0)
    return isUsed && times.length > 0 ? [[{ cluster: name }, Math.min(...times) / 1000]] : []
  })

/** The gauges of pending reboots and OS updates. They are per cluster, so that large fleets stay cheap. */
export const OS_UPDATE_GAUGES = {
  drover_hosts_reboot_pending: [
    'Hosts that report a pending reboot. Free hosts have no cluster.',
    pendingReboots,
  ],
  drover_os_update_timestamp_seconds: [
    "The oldest of the last OS updates of a cluster's hosts; 0: a host has had none. Absent if the cluster doesn't use them.",
    oldestUpdates,
  ],
} as const
