// What this machine last learned about a coordinator's hosts and clusters, for when the coordinator is down.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import * as z from 'zod'
import { API_PORT, type ClusterResponse, tryOr, tryParseJson } from '@drover/protocol'
import { lanInterfaceOf, readLanAddresses } from '@drover/protocol/node'
import type { Client } from '../client/client.ts'
import { mainProfilePath } from '../client/contexts.ts'
import type { Profile } from '../client/profile.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import { withNewAddress } from '../ssh/destination.ts'
import { replaceFile } from '../replace-file.ts'

/** A large fleet is monitored by other means, and saving it all would slow every list down. */
const MAX_CLUSTERS = 20
const MAX_AGENTS = 8

const KnownHostsSchema = z.array(
  z.object({
    name: z.string(),
    /** `text` is the host as the user typed it, and `args` include the options for ssh. */
    ssh: z.object({ text: z.string(), args: z.array(z.string()).readonly() }),
    /** The name or address that ssh connects to, if it does so directly. */
    hostname: z.string().nullable(),
    addresses: z.array(z.string()),
  }),
)
export type KnownHost = z.infer<typeof KnownHostsSchema>[number]

const MembersSchema = z.array(
  z.object({
    name: z.string(),
    isServer: z.boolean(),
    urls: z.array(z.url()).min(1),
    /** Set if the cluster's spec allows the relay. */
    relay: z.literal(true).optional(),
  }),
)
/** `urls` are those at which the member has, or would have, the Kubernetes API. */
export type KnownMember = z.infer<typeof MembersSchema>[number]
export type KnownServer = Pick<KnownMember, 'name' | 'urls'> & {
  readonly ssh?: KnownHost['ssh'] | undefined
  /** The cluster's folder, if the server may be reached through the relay. */
  readonly relayFolder?: string
}

export const knownRoot = (): string => resolve(dirname(mainProfilePath()), 'known')

export const fleetFolderOf = ({ key }: Pick<Profile, 'key'>): string =>
  join(knownRoot(), createHash('sha256').update(key).digest('hex').slice(0, 12))

/** Makes a name from the coordinator safe as a file's name. Valid names of clusters and users don't change. */
export const fileNameOf = (name: string): string => name.replaceAll(/^\.|[^\w@.-]/g, '_')

export const clusterFolderOf = (fleet: string, cluster: string): string =>
  join(fleet, 'clusters', fileNameOf(cluster))

export const listFolder = (folder: string): readonly string[] =>
  existsSync(folder) ? readdirSync(folder) : []

/** Returns null for a file that is missing or damaged, because the next command saves it again. */
export const readSaved = <T>(path: string, schema: z.ZodType<T>): T | null =>
  tryOr(() => schema.safeParse(tryParseJson(readFileSync(path, 'utf8'))).data ?? null, null)

/** Replaces a file atomically, unless it has that text already. */
export const saveIfChanged = (path: string, text: string, mode = 0o600): void => {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  replaceFile(path, text, mode)
}

/** No command fails because its configuration folder is read-only or full. */
export const ignoringFileErrors = (work: () => void): void => {
  try {
    work()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).errno === undefined) throw error
  }
}

export const readKnownHosts = (fleet: string): readonly KnownHost[] =>
  readSaved(join(fleet, 'hosts.json'), KnownHostsSchema) ?? []

/**
 * Saves how ssh reaches these hosts, replacing saved entries with the same name or login. Saved hosts that
 * are no longer enrolled are dropped.
 */
export const rememberHosts = (
  fleet: string,
  hosts: readonly KnownHost[],
  enrolled: readonly string[],
): void => {
  const isKept = ({ name, ssh }: KnownHost): boolean =>
    enrolled.includes(name) && !hosts.some((one) => one.name === name || one.ssh.text === ssh.text)
  const all = [...readKnownHosts(fleet).filter(isKept), ...hosts]
  ignoringFileErrors(() => saveIfChanged(join(fleet, 'hosts.json'), JSON.stringify(all)))
}

const LanSchema = z.object({ iface: z.string().optional() })

/** Returns the local interface whose subnet contained the coordinator when it last answered. */
export const readLanInterface = (fleet: string): string | undefined =>
  readSaved(join(fleet, 'lan.json'), LanSchema)?.iface

export const saveLanInterface = (fleet: string, iface: string | undefined): void =>
  saveIfChanged(join(fleet, 'lan.json'), JSON.stringify({ iface }))

export const readMembers = (folder: string): readonly KnownMember[] =>
  readSaved(join(folder, 'members.json'), MembersSchema) ?? []

export const saveMembers = (folder: string, members: readonly KnownMember[]): void =>
  ignoringFileErrors(() => saveIfChanged(join(folder, 'members.json'), JSON.stringify(members)))

const nodeAddressOf = (members: readonly KnownMember[], host: string): string | undefined => {
  const [url] = members.find(({ name }) => name === host)?.urls ?? []
  return url === undefined ? undefined : addressOf(url).ip
}

/** Updates the saved ssh logins that use a member's old node address, after that address has changed. */
const followMovedHosts = (
  fleet: string,
  before: readonly KnownMember[],
  now: readonly KnownMember[],
): void => {
  const known = readKnownHosts(fleet)
  const moved = known.flatMap((host) => {
    const from = nodeAddressOf(before, host.name)
    const to = nodeAddressOf(now, host.name)
    if (from === undefined || to === undefined || from === to) return []
    const ssh = withNewAddress(host.ssh, { from, to })
    const addresses = host.addresses.map((ip) => (ip === from ? to : ip))
    return [{ ...host, ssh, addresses, hostname: host.hostname === from ? to : host.hostname }]
  })
  if (moved.length > 0)
    rememberHosts(
      fleet,
      moved,
      known.map(({ name }) => name),
    )
}

export const rememberCluster = (fleet: string, { name, members, spec }: ClusterResponse): void => {
  const all = members.map(({ host, role, ip, externalIps = [] }) => ({
    name: host,
    isServer: role === 'server',
    urls: [ip, ...externalIps].map((address) => urlOf(address, API_PORT)),
    ...(spec?.relay === true ? { relay: true as const } : {}),
  }))
  const agents = all.filter(({ isServer }) => !isServer).slice(0, MAX_AGENTS)
  const folder = clusterFolderOf(fleet, name)
  followMovedHosts(fleet, readMembers(folder), all)
  saveMembers(folder, [...all.filter(({ isServer }) => isServer), ...agents])
}

export const knownClusterNames = (fleet: string): readonly string[] =>
  listFolder(join(fleet, 'clusters')).filter((name) => readMembers(clusterFolderOf(fleet, name)).length > 0)

/** Returns a cluster's servers, each with all the ways that may lead to it from this machine. */
export const readKnownServers = (folder: string): readonly KnownServer[] => {
  const hosts = readKnownHosts(dirname(dirname(folder)))
  return readMembers(folder)
    .filter(({ isServer }) => isServer)
    .map(({ name, urls, relay }) => {
      const host =
        hosts.find((one) => one.name === name) ??
        hosts.findLast(({ addresses }) => addresses.some((ip) => urlOf(ip, API_PORT) === urls[0]))
      const viaSsh = [host?.hostname ?? []].flat().map((hostname) => urlOf(hostname, API_PORT))
      return {
        name,
        urls: [...new Set([...urls, ...viaSsh])].filter((url) => URL.canParse(url)),
        ssh: host?.ssh,
        ...(relay && { relayFolder: folder }),
      }
    })
}

const rememberClusters = (fleet: string, clusters: readonly ClusterResponse[], isComplete: boolean): void => {
  const known = new Set(listFolder(join(fleet, 'clusters')))
  for (const cluster of clusters)
    if (known.has(cluster.name) || known.size < MAX_CLUSTERS) {
      known.add(cluster.name)
      rememberCluster(fleet, cluster)
    }
  // Remove the folders of unlisted clusters, unless they hold a credential. Such a cluster may still exist,
  // because a cluster-scoped token lists only its own cluster.
  for (const name of isComplete ? known : []) {
    const folder = clusterFolderOf(fleet, name)
    if (!clusters.some((one) => one.name === name) && listFolder(folder).join() === 'members.json')
      rmSync(folder, { recursive: true })
  }
}

/** Wraps a client, so that the servers of the clusters that any command reads are saved. */
export const rememberingClusters = (client: Client, profile: Pick<Profile, 'key' | 'url'>): Client => ({
  ...client,
  call: async (name, ...given) => {
    const response = await client.call(name, ...given)
    const isList = name === 'cluster.list'
    if (isList || name === 'cluster.read')
      ignoringFileErrors(() => {
        const fleet = fleetFolderOf(profile)
        rememberClusters(fleet, [response].flat() as ClusterResponse[], isList && given.length === 0)
        saveLanInterface(fleet, lanInterfaceOf(profile.url, readLanAddresses()))
      })
    return response
  },
})
