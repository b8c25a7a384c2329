// Checks a cluster on its servers, without the coordinator.
import { basename } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type ClusterDamage, describeClusterDamage, judgeCluster } from '@drover/protocol/health'
import { createTcpDialer, readClusterObjects } from '@drover/protocol/node'
import { pluralize } from '@drover/protocol/summary'
import { addressOf } from '../client/urls.ts'
import { renderTable } from '../render/text/columns.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { readEverydayTrust } from './everyday-kubeconfig.ts'
import { type KnownServer, readKnownServers } from './known-fleet.ts'
import { readAccess, trustOf } from './kubectl-access.ts'
import {
  type CheckedServer,
  createServerLink,
  describeCheck,
  localNetworkLines,
  type ServerLink,
} from './server-link.ts'

/** Longer than the 2 s that `/readyz` waits for etcd. */
const LIMIT_MS = 2_700
const MAX_NAMES = 20
const HANG_ADVICE = 'Look for a lack of memory or a stalled disk on its console. If it hangs, power-cycle it.'

/** `isHung`: only its kernel answers. `isSilent`: it is off or hung, unlike a host whose pods run without k3s. */
type Server = CheckedServer & {
  readonly address: string
  readonly isHung: boolean
  readonly isSilent: boolean
}

export type CheckedCluster = {
  readonly name: string
  readonly servers: readonly Server[]
  readonly damage: ClusterDamage
}

const dial = createTcpDialer({ from: null, withinMs: LIMIT_MS })

const checkServer = async (
  { link, ...server }: KnownServer & { link: ServerLink },
  expired: Promise<null>,
): Promise<Server> => {
  const [url = ''] = server.urls
  const dialled = dial(addressOf(url))
  // `/readyz` waits while etcd elects a leader, and `/ping` doesn't.
  void link.get('/ping').catch(() => null)
  const answer = await Promise.race([link.check(), expired])
  const via = link.via()
  const check =
    answer ??
    (via === null
      ? ({ is: 'unreachable', reason: 'no answer' } as const)
      : ({ is: 'not-ready', url, via } as const))
  const outcome = check.is === 'unreachable' ? (await dialled).outcome : null
  const isHung = answer === null && outcome === 'open'
  const isSilent = isHung || outcome === 'timeout' || outcome === 'unreachable'
  return { ...server, address: addressOf(url).ip, check, isHung, isSilent }
}

/** Reads from the first server that is ready, without waiting for the others. */
const readFromAny = async (links: readonly ServerLink[], expired: Promise<null>) => {
  const ifReady = async (link: ServerLink): Promise<ServerLink> =>
    (await link.check()).is === 'ready' ? link : Promise.reject(new Error("it isn't ready"))
  const link = await Promise.race([Promise.any(links.map(ifReady)).catch(() => null), expired])
  return link === null
    ? { error: 'no server lets this machine read them' }
    : readClusterObjects((path) => Promise.race([link.get(path), expired]))
}

/** Ends within a few seconds, or with `signal`. `silent` has the addresses that are known not to answer. */
export const checkCluster = async (
  folder: string,
  silent: readonly string[],
  signal: AbortSignal,
): Promise<CheckedCluster> => {
  const trust = trustOf(readAccess(folder)) ?? readEverydayTrust(folder)
  // The relay needs the coordinator.
  const known = readKnownServers(folder).map(({ name, urls, ssh }) => ({
    name,
    urls,
    link: createServerLink({ name, urls, ssh }, trust),
  }))
  const expired = delay(LIMIT_MS, null, { signal }).catch(() => null)
  const links = known.map(({ link }) => link)
  const [objects, ...servers] = await Promise.all([
    readFromAny(links, expired),
    ...known.map((server) => checkServer(server, expired)),
  ])
  for (const link of links) link.close()
  const off = servers.filter(({ isSilent }) => isSilent).flatMap(({ name, address }) => [name, address])
  const damage = judgeCluster(objects, [...silent, ...off])
  return { name: basename(folder), servers, damage }
}

const describeApi = ({ name, servers }: CheckedCluster): string => {
  const count = (...states: readonly string[]): number =>
    servers.filter(({ check }) => states.includes(check.is)).length
  const of = (some: number): string => `${String(some)} of ${pluralize(servers.length, 'server')}`
  if (count('ready') > 0) return `The API of ${name} is ready on ${of(count('ready'))}.`
  if (count('unauthorized') > servers.length / 2)
    return `k3s answers on ${of(count('unauthorized'))} of ${name}, but Drover has no valid certificate for it. To see its pods: kubectl get pods -A -o wide`
  if (count('not-ready') > servers.length / 2 && count('unreachable') > 0)
    return `The API of ${name} isn't ready, although k3s answers on ${of(count('not-ready'))}. etcd may be electing a leader, so run this again in ten seconds.`
  return count('unreachable') === servers.length && !servers.some(({ isHung }) => isHung)
    ? `${name} is down, or this machine is cut off from it: no server answers.`
    : `${name} doesn't work: k3s answers on ${of(count('not-ready', 'unauthorized'))}, and its API isn't ready.`
}

export const renderCheckedCluster = (cluster: CheckedCluster): string => {
  const { servers, damage } = cluster
  const lines = [
    ...describeClusterDamage(damage, MAX_NAMES),
    ...servers
      .filter(({ isHung }) => isHung)
      .map(({ name }) => `${name} is not responding, although its kernel answers. ${HANG_ADVICE}`),
    ...localNetworkLines(servers),
  ]
  const rows = servers.map(({ name, address, check }) => [name, address, describeCheck(check)])
  return sanitizeText(
    `${[describeApi(cluster), ...lines].join('\n  ')}\n${renderTable(['SERVER', 'ADDRESS', 'API'], rows)}\n`,
  )
}

export const checkedClusterToJson = ({ name, servers, damage }: CheckedCluster): object => ({
  name,
  servers: servers.map((one) => ({ name: one.name, address: one.address, api: one.check.is })),
  ...damage,
})
