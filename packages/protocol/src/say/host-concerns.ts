import type { LiveHost } from '../resources/live.ts'
import { asSentence, count } from './amounts.ts'
import { type Cause, causes } from './causes.ts'
import { type Answer, type Concern, type Sight, spareOf } from './concern.ts'
import { hasFailed, heardOf } from './heard-of.ts'
import { shortNames } from './host-names.ts'

const namesOf = (hosts: readonly LiveHost[]): readonly string[] => hosts.map(({ name }) => name)

const linkTo = ({ cluster }: Sight, hosts: readonly LiveHost[], differs: string): Answer['to'] => {
  const [name = '', ...others] = namesOf(hosts)
  return others.length === 0
    ? { path: `/h/${name}`, text: `See ${name}` }
    : {
        path: `/hosts?cluster=${cluster.name}&differs=${differs}`,
        text: `See the ${count(hosts.length, 'host')}`,
      }
}

const isRunning = (host: LiveHost): boolean => heardOf(host) === 'silent; k3s is still running'

/** Returns true for an online host whose k3s has stopped or whose etcd member is not voting. */
const isOut = (host: LiveHost): boolean =>
  hasFailed(host) || (host.silentSince === null && host.member === 'voter' && host.others.reached === false)

/**
 * Returns the servers that are not voting. A server that only just disconnected is excluded, because its
 * Drover agent may simply be restarting.
 */
const lostServers = ({ hosts, silent }: Sight): readonly LiveHost[] =>
  hosts.filter(
    (host) =>
      host.role === 'server' && (isOut(host) || (silent.includes(host) && host.others.reached !== true)),
  )

const hearsServer = ({ hosts }: Sight): boolean =>
  hosts.some(({ role, silentSince }) => role === 'server' && silentSince === null)

const fatalLines = (hosts: readonly LiveHost[]): readonly string[] =>
  hosts
    .flatMap(({ name, fatal }) => (fatal === null ? [] : [`Last fatal line on ${name}: ${fatal}`]))
    .slice(0, 1)

const whoIsLeft = (
  {
    cluster: {
      votes: { of, needed },
    },
    hosts,
  }: Sight,
  gone: readonly LiveHost[],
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
export const noWrites: Concern = (sight) => {
  const [{ name }, lost] = [sight.cluster, lostServers(sight)]
  if (spareOf(sight.cluster) >= 0 || lost.length === 0 || !hearsServer(sight)) return []
  const gone = lost.filter(
    ({ silentSince, k3s }) => silentSince !== null || k3s === 'stopped' || k3s === 'failed',
  )
  const left = whoIsLeft(sight, gone)
  const first =
    gone.length === 0 ? 'Check the network between the servers' : `Bring ${shortNames(namesOf(gone))} back`
  const next = `Pods keep running. ${first}, or restore ${name} from a snapshot; Drover resets nothing by itself.`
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
export const allSilent: Concern = ({ cluster: { name }, hosts, silent, clock }) =>
  hosts.length === 0 || silent.length < hosts.length
    ? []
    : [
        {
          kind: 'all-silent',
          mark: 'silent',
          about: namesOf(hosts),
          sentence: `All hosts in ${name} have been silent since ${clock(Math.max(...silent.map(({ silentSince }) => silentSince ?? 0)))}.`,
          lines: [
            'k3s may still be running there. Check their power, and the network between them and the coordinator.',
          ],
          to: { path: `/c/${name}`, text: `See ${name}` },
        },
      ]

const howLost = ({ clock }: Sight, lost: readonly LiveHost[]): string => {
  const [names, since] = [shortNames(namesOf(lost)), lost.flatMap(({ silentSince }) => silentSince ?? [])]
  if (lost.every(hasFailed)) return `k3s isn't running on ${names}`
  if (since.length < lost.length) return `${names} ${lost.length === 1 ? "isn't" : "aren't"} voting`
  const word = lost.every((host) => heardOf(host) === 'down') ? 'down' : 'silent'
  return `${names} ${lost.length === 1 ? 'has' : 'have'} been ${word} since ${clock(Math.max(...since))}`
}

/** Reports a cluster that still works but would lose quorum if one more server failed. */
export const noSpare: Concern = (sight) => {
  const { name, votes } = sight.cluster
  const lost = lostServers(sight)
  if (votes.of < 3 || spareOf(sight.cluster) !== 0 || lost.length === 0) return []
  return [
    {
      kind: 'no-spare',
      mark: 'lost',
      about: namesOf(lost),
      sentence: `${howLost(sight, lost)}. ${name} can't lose another server.`,
      lines: [
        ...fatalLines(lost),
        `${name} is running on the others. A server that comes back catches up on its own, with nothing to approve; replace one that is gone for good.`,
      ],
      to: linkTo(sight, lost, 'silent'),
    },
  ]
}

const silenceLine = (hosts: readonly LiveHost[]): string => {
  const [it, they] = hosts.length === 1 ? ['it', 'it reconnects'] : ['them', 'they reconnect']
  if (hosts.every(isRunning)) return `k3s is still running there. Drover can't change ${it} until ${they}.`
  return hosts.some(({ others }) => others.node === 'notReady')
    ? "Where a Node isn't Ready, Kubernetes starts its pods elsewhere after 5 min."
    : 'Nothing tells whether k3s is still running there.'
}

const ofCause = (sight: Sight, { hosts, since, shared }: Cause): Omit<Answer, 'cluster'> => {
  const isDown = hosts.every((host) => heardOf(host) === 'down')
  const who =
    hosts.length === 1
      ? `${namesOf(hosts).join()} has`
      : `${count(hosts.length, 'host')} in ${sight.cluster.name} have`
  const why = shared === null ? '' : `: all ${shared}`
  return {
    kind: 'silent',
    mark: isDown ? 'lost' : 'silent',
    about: namesOf(hosts),
    sentence: `${who} been ${isDown ? 'down' : 'silent'} since ${sight.clock(since)}${why}.`,
    lines: [
      silenceLine(hosts),
      shared === null ? 'Check power and network there.' : 'Check the switch or the uplink that they share.',
    ],
    to: linkTo(sight, hosts, 'silent'),
  }
}

/** Reports hosts that recently became unreachable. */
export const silentHosts: Concern = (sight) => {
  const { live, silent, now, newsMs } = sight
  const news = silent.filter(({ silentSince }) => now - (silentSince ?? 0) < newsMs)
  if (news.length === 0) return []
  const heard = live.hosts.filter(({ silentSince }) => silentSince === null)
  return causes(news, heard).map((cause) => ofCause(sight, cause))
}

/** Reports hosts where k3s stopped unexpectedly, and servers that are cut off from the others. */
export const failedHosts: Concern = (sight) => {
  const failed = sight.hosts.filter(isOut)
  if (failed.length === 0 || sight.cluster.run !== null) return []
  return [
    {
      kind: 'failed',
      mark: 'lost',
      about: namesOf(failed),
      sentence: asSentence(howLost(sight, failed)),
      lines: [...fatalLines(failed), 'Its service log says why.'],
      to: linkTo(sight, failed, 'failed'),
    },
  ]
}

/** Reports hosts where k3s is running or starting but the Node is not Ready. */
export const unreadyHosts: Concern = (sight) => {
  const unready = sight.hosts.filter(
    (host) =>
      host.silentSince === null && host.does === null && host.others.node === 'notReady' && !isOut(host),
  )
  if (unready.length === 0 || sight.cluster.run !== null) return []
  const [names, isStarting] = [shortNames(namesOf(unready)), unready.every(({ k3s }) => k3s === 'starting')]
  const [nodes, are] = unready.length === 1 ? ['Node', "isn't"] : ['Nodes', "aren't"]
  return [
    {
      kind: 'failed',
      mark: isStarting ? 'wait' : 'ask',
      about: namesOf(unready),
      sentence: isStarting ? `k3s is starting on ${names}.` : `The ${nodes} of ${names} ${are} Ready.`,
      lines: [
        'Kubernetes starts no pods there until it is Ready. If that lasts, the service log of k3s says why.',
      ],
      to: linkTo(sight, unready, 'failed'),
    },
  ]
}
