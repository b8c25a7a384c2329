import { randomInt, X509Certificate } from 'node:crypto'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { ClusterResponse } from '@drover/protocol'
import type { Profile } from '../client/profile.ts'
import { urlOf } from '../client/urls.ts'
import type { NewEntries } from '../kubeconfig/choose-entries.ts'
import type { Settings } from '../kubeconfig/kubeconfig-document.ts'
import { entriesOf, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import { checkThroughPort } from './credential.ts'
import {
  clusterFolderOf,
  fileNameOf,
  fleetFolderOf,
  knownRoot,
  listFolder,
  readKnownServers,
  rememberCluster,
} from './known-fleet.ts'
import { EXEC_API_VERSION, type KubectlAccess, ownCommand, readAccess, saveAccess } from './kubectl-access.ts'
import { saveRelayLogin } from './relay-route.ts'
import {
  type CheckedServer,
  checkServers,
  describeCheck,
  localNetworkLines,
  type Trust,
} from './server-link.ts'

/** Below the ports that kernels choose for outgoing connections, and below NodePorts. */
const PORTS = [20_000, 30_000] as const

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })

/** Also avoids the ports of other clusters' forwarders that aren't running now. */
const choosePort = async (): Promise<number> => {
  const taken = listFolder(knownRoot())
    .map((id) => join(knownRoot(), id))
    .flatMap((fleet) =>
      listFolder(join(fleet, 'clusters')).map((name) => readAccess(clusterFolderOf(fleet, name))?.port),
    )
  for (;;) {
    const port = randomInt(...PORTS)
    if (!taken.includes(port) && (await isFree(port))) return port
  }
}

const decode = (data: unknown): string => Buffer.from(String(data), 'base64').toString()

const kubeconfigOf = (names: { cluster: string; user: string }, cluster: Settings, user: Settings): string =>
  JSON.stringify({
    kind: 'Config',
    clusters: [{ name: names.cluster, cluster }],
    users: [{ name: names.user, user }],
    contexts: [{ name: names.user, context: names }],
  })

type Request = {
  readonly profile: Profile
  readonly cluster: ClusterResponse
  /** A plain kubeconfig of the cluster. */
  readonly text: string
  /** The command that gets such a kubeconfig again. */
  readonly renew: string
  readonly path?: string | undefined
}

/** Saves a user's certificate. The saved port is kept if it is free or the forwarder listens on it. */
const saveUser = async (
  folder: string,
  name: string,
  { ca, renew, ...pair }: Trust & Pick<Request, 'renew'>,
) => {
  const before = readAccess(folder)
  const others = Object.entries(before?.users ?? {}).filter(([, { expiresAt }]) => expiresAt > Date.now())
  const user = { ...pair, renew, expiresAt: Date.parse(new X509Certificate(pair.cert).validTo) }
  const save = (port: number) => {
    const access: KubectlAccess = { port, ca, users: { ...Object.fromEntries(others), [name]: user } }
    return { port, plugin: saveAccess(folder, access, ownCommand()) }
  }
  if (before === null) return save(await choosePort())
  const saved = save(before.port)
  const isUsable =
    (await isFree(before.port)) || (await checkThroughPort(before.port, { ca, ...pair })).is !== 'unreachable'
  return isUsable ? saved : save(await choosePort())
}

const isRelayed = ({ check }: CheckedServer): boolean => check.is !== 'unreachable' && check.via === 'relay'

/** These contexts need neither Drover nor the coordinator. */
const serverKubeconfigOf = (
  { clusters, users }: NewEntries,
  name: string,
  { check, urls }: CheckedServer,
) => {
  const server = check.is === 'unreachable' || check.via !== 'direct' ? urls[0] : check.url
  const cluster = { ...clusters.settings, server, 'tls-server-name': 'kubernetes' }
  return kubeconfigOf({ cluster: name, user: name }, cluster, users.settings)
}

export type FailoverKubeconfig = {
  readonly servers: readonly CheckedServer[]
  /** Null if this machine reaches no server. Nothing is written then. */
  readonly merged: { readonly path: string; readonly context: string; readonly server: string } | null
}

/** Merges a context that goes through the forwarder, and one for each server. */
export const mergeWithFailover = async ({
  profile,
  cluster,
  text,
  renew,
  path,
}: Request): Promise<FailoverKubeconfig> => {
  const fleet = fleetFolderOf(profile)
  const folder = clusterFolderOf(fleet, cluster.name)
  const entries = entriesOf(text)
  const { clusters, users } = entries
  const trust = {
    ca: decode(clusters.settings['certificate-authority-data']),
    cert: decode(users.settings['client-certificate-data']),
    key: decode(users.settings['client-key-data']),
  }
  rememberCluster(fleet, cluster)
  saveRelayLogin(folder)
  const servers = await checkServers(readKnownServers(folder), trust)
  if (servers.every(({ check }) => check.is === 'unreachable')) return { servers, merged: null }
  const { port, plugin } = await saveUser(folder, fileNameOf(users.name), { ...trust, renew })
  const server = urlOf('127.0.0.1', port)
  const target = path === undefined ? {} : { path }
  const exec = {
    apiVersion: EXEC_API_VERSION,
    command: plugin,
    args: [fileNameOf(users.name)],
    interactiveMode: 'Never',
  }
  const names = { cluster: clusters.name, user: users.name }
  const merged = mergeKubeconfig(kubeconfigOf(names, { ...clusters.settings, server }, { exec }), target)
  for (const one of servers.filter((server) => !isRelayed(server)))
    mergeKubeconfig(serverKubeconfigOf(entries, `${merged.context}/${one.name}`, one), {
      ...target,
      useContext: false,
    })
  return { servers, merged: { ...merged, server } }
}

/** Says which servers the context can use, and why not the others. */
export const failoverLines = (context: string, servers: readonly CheckedServer[]): readonly string[] => [
  servers.some(isRelayed)
    ? "That context goes through the coordinator's relay while this machine has no direct route. It needs your Drover login."
    : `That context switches to another server if one fails. Each server also has its own, such as ${context}/${servers.at(-1)?.name ?? ''}.`,
  ...servers
    .filter(({ check }) => check.is === 'unreachable')
    .map(({ name, check }) => `It can't use ${name} now, which is ${describeCheck(check)}.`),
  ...localNetworkLines(servers),
]
