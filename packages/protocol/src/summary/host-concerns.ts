import type { HostOverview } from '../resources/overview.ts'
import { ensureFullStop, pluralize } from '../messages/format-text.ts'
import { type Outage, groupIntoOutages } from './outages.ts'
import {
  type Summary,
  type ClusterStatusCheck,
  type StatusCheckContext,
  clusterFaultTolerance,
} from './concern.ts'
import { hasK3sFailed, isHostDown, isK3sStillRunning } from './host-status.ts'
import { formatNameList } from '../messages/host-names.ts'

const namesOf = (hosts: readonly HostOverview[]): readonly string[] => hosts.map(({ name }) => name)

const linkTo = (
  { cluster }: StatusCheckContext,
  hosts: readonly HostOverview[],
  differs: string,
): Summary['to'] => {
  const [name = '', ...others] = namesOf(hosts)
  return others.length === 0
    ? { path: `/h/${name}`, text: `See ${name}` }
    : {
        path: `/hosts?cluster=${cluster.name}&differs=${differs}`,
        text: `See the ${pluralize(hosts.length, 'host')}`,
      }
}

/** Returns true for an online host whose k3s has stopped or whose etcd member is not voting. */
const isOutOfService = (host: HostOverview): boolean =>
  hasK3sFailed(host) ||
  (host.silentSince === null && host.member === 'voter' && host.others.reached === false)

/**
 * Returns the servers that are not voting. A server that only just disconnected is excluded, because its
 * Drover agent may simply be restarting.
 */
const lostServers = ({ hosts, silent }: StatusCheckContext): readonly HostOverview[] =>
  hosts.filter(
    (host) =>
      host.role === 'server' &&
      (isOutOfService(host) || (silent.includes(host) && host.others.reached !== true)),
  )

const hasOnlineServer = ({ hosts }: StatusCheckContext): boolean =>
  hosts.some(({ role, silentSince }) => role === 'server' && silentSince === null)

const fatalLines = (hosts: readonly HostOverview[]): readonly string[] =>
  hosts
    .flatMap(({ name, fatal }) => (fatal === null ? [] : [`Last fatal line on ${name}: ${fatal}`]))
    .slice(0, 1)

const k3sLogHint = ([host]: readonly HostOverview[]): string =>
  `To see why, run \`drover logs ${host?.name ?? ''} --unit ${host?.role === 'agent' ? 'k3s-agent' : 'k3s'}\`.`

const describeRemainingServers = (
  {
    cluster: {
      votes: { of, needed },
    },
    hosts,
  }: StatusCheckContext,
  gone: readonly HostOverview[],
): string => {
  const left = hosts.filter(({ role }) => role === 'server').length - gone.length
  if (of === 1) return "k3s isn't running on its only server"
  return left >= needed
    ? `its ${String(of)} servers have no leader`
    : `${String(left)} of its ${String(of)} servers ${left === 1 ? 'is' : 'are'} left, and ${String(needed)} must agree`
}

/**
 * Reports a lost etcd quorum, as seen by an online server. Without a quorum, k3s also exits on the remaining
 * servers.
 */
export const summarizeLostQuorum: ClusterStatusCheck = (context) => {
  const [{ name }, lost] = [context.cluster, lostServers(context)]
  if (clusterFaultTolerance(context.cluster) >= 0 || lost.length === 0 || !hasOnlineServer(context)) return []
  const gone = lost.filter(
    ({ silentSince, k3s }) => silentSince !== null || k3s === 'stopped' || k3s === 'failed',
  )
  const left = describeRemainingServers(context, gone)
  const first =
    gone.length === 0
      ? 'Check the network between the servers'
      : `Bring ${formatNameList(namesOf(gone))} back`
  const next = `Pods keep running. ${first}, or restore ${name} from a snapshot; Drover resets nothing automatically.`
  return [
    {
      kind: 'no-writes',
      mark: 'lost',
      about: namesOf(lost),
      sentence: `${name} can't accept writes: ${left}.`,
      lines: [...fatalLines(lost), next],
      to: { path: `/c/${name}/snapshots`, text: 'See its snapshots' },
    },
  ]
}

/** Reports that all of a cluster's hosts are unreachable, so its state is unknown. */
export const summarizeAllUnreachable: ClusterStatusCheck = ({ cluster: { name }, hosts, silent, clock }) =>
  hosts.length === 0 || silent.length < hosts.length
    ? []
    : [
        {
          kind: 'all-silent',
          mark: 'silent',
          about: namesOf(hosts),
          sentence: `All hosts in ${name} have been unreachable since ${clock(Math.max(...silent.map(({ silentSince }) => silentSince ?? 0)))}.`,
          lines: [
            'k3s may still be running there. Check their power, and the network between them and the coordinator.',
          ],
          to: { path: `/c/${name}`, text: `See ${name}` },
        },
      ]

const describeLostHosts = ({ clock }: StatusCheckContext, lost: readonly HostOverview[]): string => {
  const [names, since] = [formatNameList(namesOf(lost)), lost.flatMap(({ silentSince }) => silentSince ?? [])]
  if (lost.every(hasK3sFailed)) return `k3s isn't running on ${names}`
  if (since.length < lost.length) return `${names} ${lost.length === 1 ? "isn't" : "aren't"} voting`
  const state = lost.every(isHostDown) ? 'down' : 'unreachable'
  return `${names} ${lost.length === 1 ? 'has' : 'have'} been ${state} since ${clock(Math.max(...since))}`
}

/** Reports a cluster that still works but would lose quorum if one more server failed. */
export const summarizeNoRedundancy: ClusterStatusCheck = (context) => {
  const { name, votes } = context.cluster
  const lost = lostServers(context)
  if (votes.of < 3 || clusterFaultTolerance(context.cluster) !== 0 || lost.length === 0) return []
  return [
    {
      kind: 'no-spare',
      mark: 'lost',
      about: namesOf(lost),
      sentence: `${describeLostHosts(context, lost)}. If one more server fails, ${name} stops accepting writes.`,
      lines: [
        ...fatalLines(lost),
        `${name} is running on the others. A server that comes back catches up automatically. To replace one that is permanently lost, run \`drover replace host ${lost[0]?.name ?? ''}\`.`,
      ],
      to: linkTo(context, lost, 'silent'),
    },
  ]
}

const describeOutageImpact = (hosts: readonly HostOverview[]): string => {
  const [it, they] = hosts.length === 1 ? ['it', 'it reconnects'] : ['them', 'they reconnect']
  if (hosts.every(isK3sStillRunning))
    return `k3s is still running there. Drover can't change ${it} until ${they}.`
  return hosts.some(({ others }) => others.node === 'notReady')
    ? "Where a Node isn't Ready, Kubernetes starts its pods elsewhere after 5 min."
    : "Drover can't tell whether k3s is still running there."
}

const summarizeOutage = (
  context: StatusCheckContext,
  { hosts, since, shared }: Outage,
): Omit<Summary, 'cluster'> => {
  const isDown = hosts.every(isHostDown)
  const who =
    hosts.length === 1
      ? `${namesOf(hosts).join()} has`
      : `${pluralize(hosts.length, 'host')} in ${context.cluster.name} have`
  const why = shared === null ? '' : `: all ${shared}`
  return {
    kind: 'silent',
    mark: isDown ? 'lost' : 'silent',
    about: namesOf(hosts),
    sentence: `${who} been ${isDown ? 'down' : 'unreachable'} since ${context.clock(since)}${why}.`,
    lines: [
      describeOutageImpact(hosts),
      shared === null ? 'Check power and network there.' : 'Check the switch or the uplink that they share.',
    ],
    to: linkTo(context, hosts, 'silent'),
  }
}

/** Reports hosts that recently became unreachable. */
export const summarizeUnreachableHosts: ClusterStatusCheck = (context) => {
  const { live, silent, now, newsMs } = context
  const recent = silent.filter(({ silentSince }) => now - (silentSince ?? 0) < newsMs)
  if (recent.length === 0) return []
  const online = live.hosts.filter(({ silentSince }) => silentSince === null)
  return groupIntoOutages(recent, online).map((cause) => summarizeOutage(context, cause))
}

/** Reports hosts where k3s stopped unexpectedly, and servers that are cut off from the others. */
export const summarizeFailedHosts: ClusterStatusCheck = (context) => {
  const failed = context.hosts.filter(isOutOfService)
  if (failed.length === 0 || context.cluster.run !== null) return []
  return [
    {
      kind: 'failed',
      mark: 'lost',
      about: namesOf(failed),
      sentence: ensureFullStop(describeLostHosts(context, failed)),
      lines: [...fatalLines(failed), k3sLogHint(failed)],
      to: linkTo(context, failed, 'failed'),
    },
  ]
}

/** Reports hosts where k3s is running or starting but the Node is not Ready. */
export const summarizeUnreadyHosts: ClusterStatusCheck = (context) => {
  const unready = context.hosts.filter(
    (host) =>
      host.silentSince === null &&
      host.does === null &&
      host.others.node === 'notReady' &&
      !isOutOfService(host),
  )
  if (unready.length === 0 || context.cluster.run !== null) return []
  const [names, isStarting] = [
    formatNameList(namesOf(unready)),
    unready.every(({ k3s }) => k3s === 'starting'),
  ]
  const [nodes, are] = unready.length === 1 ? ['Node', "isn't"] : ['Nodes', "aren't"]
  return [
    {
      kind: 'failed',
      mark: isStarting ? 'wait' : 'ask',
      about: namesOf(unready),
      sentence: isStarting ? `k3s is starting on ${names}.` : `The ${nodes} of ${names} ${are} Ready.`,
      lines: [`Kubernetes starts no pods there until it is Ready. ${k3sLogHint(unready)}`],
      to: linkTo(context, unready, 'failed'),
    },
  ]
}
