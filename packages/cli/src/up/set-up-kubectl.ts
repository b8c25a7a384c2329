import { API_PORT, type ClusterResponse } from '@drover/protocol'
import { asCliError, asProblem, CliError } from '../cli-error.ts'
import type { CheckedServer } from '../direct/server-link.ts'
import { mergeWithFailover } from '../direct/set-up-failover.ts'
import type { Io } from '../io.ts'
import {
  adminKubeconfigCommand,
  everydayCommand,
  type EverydayKubeconfig,
  fetchEverydayKubeconfig,
  offerAdminKubeconfig,
  rememberEverydayKubeconfig,
} from '../direct/everyday-kubeconfig.ts'
import { fetchAdminKubeconfig } from '../kubeconfig/fetch-kubeconfig.ts'
import { checkMergeTarget, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import type { SshHost } from './check-hosts.ts'
import { firstPassing, ipOf } from './choose-addresses.ts'
import type { EnrolledHost } from './enrol-hosts.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import type { Session } from './session.ts'
import { fetchCluster } from '../queries/resources.ts'

export type KubectlAccess = {
  readonly path: string
  readonly context: string
  readonly server: string
  /** Set if this machine reaches the API only through an ssh tunnel to this host. */
  readonly tunnel: { readonly host: SshHost; readonly forward: string } | null
  /** Set if the context switches between these servers. */
  readonly failover?: readonly CheckedServer[]
}

const SERVER_LINE = /^(\s*server: )"?(https:[^\s"]+)"?$/m

/** Refuses a kubeconfig that can't take the cluster, before any host is changed. */
export const checkKubeconfig = (commandLine: string): void => {
  try {
    checkMergeTarget()
  } catch (error) {
    throw new CliError(1, asProblem(error).message, {
      remedy: `No host was changed. Repair that file, or use another one: KUBECONFIG=drover.kubeconfig ${commandLine}`,
    })
  }
}

/** `endsAt` is null for the admin kubeconfig, which can't be revoked. */
type Kubeconfig = { readonly text: string; readonly cluster: ClusterResponse; readonly endsAt: number | null }

/**
 * Merges the kubeconfig with an address that works from this machine. It tries the cluster's own address,
 * then the servers' addresses and ssh host names that the certificate covers. The last resort is the local
 * end of an ssh tunnel.
 */
export const mergePlain = async (
  io: Io,
  { text, cluster: { spec, members } }: Omit<Kubeconfig, 'endsAt'>,
  hosts: readonly EnrolledHost[],
): Promise<KubectlAccess> => {
  const servers = hosts
    .filter(({ host }) => members.some((member) => member.host === host.name && member.role === 'server'))
    .map(({ ssh }) => ssh)
  const own = SERVER_LINE.exec(text)?.[2] ?? ''
  const others = servers
    .flatMap(({ hostname, facts }) => [hostname ?? '', ...facts.addresses.map(ipOf)])
    .filter((address) => spec?.tlsSans.includes(address) === true)
    .map((address) => urlOf(address, API_PORT))
  const isOpen = async (url: string): Promise<boolean> => (await io.dial(addressOf(url))).outcome === 'open'
  const direct = await firstPassing([own, ...others], isOpen)
  const [host] = direct === null ? servers : []
  const server = direct ?? (host === undefined ? own : urlOf('127.0.0.1', API_PORT))
  const tunnel =
    host === undefined ? null : { host, forward: `${String(API_PORT)}:127.0.0.1:${String(API_PORT)}` }
  return {
    ...mergeKubeconfig(text.replace(SERVER_LINE, `$1${server}`), { useContext: true }),
    server,
    tunnel,
  }
}

/** Returns null if the cluster has one server or an endpoint of its own, or no server can be reached. */
const mergeIfSeveralServers = async (
  io: Io,
  { text, cluster, endsAt }: Kubeconfig,
): Promise<KubectlAccess | null> => {
  const { name, spec, members } = cluster
  const hasEndpoint = (spec?.apiEndpoint ?? spec?.vip) !== undefined
  if (hasEndpoint || members.filter(({ role }) => role === 'server').length < 2) return null
  const renew = `${endsAt === null ? adminKubeconfigCommand(name) : everydayCommand(name)} --failover`
  const { merged, servers } = await mergeWithFailover({ profile: io.profile(), cluster, text, renew })
  return merged === null ? null : { ...merged, tunnel: null, failover: servers }
}

const fetchKubeconfig = async (
  io: Io,
  { name, earlyKubeconfig }: KubectlRequest,
): Promise<Omit<Kubeconfig, 'cluster'>> => {
  const fetch = async () => (await earlyKubeconfig) ?? fetchEverydayKubeconfig(io, name)
  const { text, details } = await fetch()
    .catch(offerAdminKubeconfig(`${adminKubeconfigCommand(name)} --merge`))
    .catch((error: unknown) => {
      const { message, remedy } = asProblem(error)
      throw new CliError(1, `${name} is running, but you have no kubeconfig yet: ${message}`, {
        remedy: `To try again: ${everydayCommand(name)}\n${remedy}`.trim(),
      })
    })
  return { text, endsAt: details.expiresAt }
}

type KubectlRequest = {
  readonly name: string
  readonly hosts: readonly EnrolledHost[]
  readonly isAdmin?: boolean | undefined
  /** A kubeconfig that was requested during the run. Null if there is none. */
  readonly earlyKubeconfig?: Promise<EverydayKubeconfig | null>
}

/** Merges the everyday kubeconfig, or on request the admin's, into the user's own. */
export const setUpKubectl = async (
  { progress, ifInterrupted }: Session,
  io: Io,
  request: KubectlRequest,
): Promise<KubectlAccess & Pick<Kubeconfig, 'endsAt'>> => {
  const { name, hosts, isAdmin } = request
  ifInterrupted(`Cluster ${name} is running. Only your kubeconfig is missing.`)
  progress.stage('Fetching the kubeconfig')
  const fetched =
    isAdmin === true
      ? { text: await fetchAdminKubeconfig(io, name), endsAt: null }
      : await fetchKubeconfig(io, request)
  const kubeconfig = { ...fetched, cluster: await fetchCluster(io, name) }
  try {
    const access = (await mergeIfSeveralServers(io, kubeconfig)) ?? (await mergePlain(io, kubeconfig, hosts))
    if (fetched.endsAt !== null)
      rememberEverydayKubeconfig(io, name, { text: kubeconfig.text, path: access.path })
    return { ...access, endsAt: fetched.endsAt }
  } catch (error) {
    throw new CliError(1, `${name} is running, but ${asCliError(error).message}`, {
      remedy: `To get the kubeconfig in a file of its own: drover kubeconfig ${name} --to ${name}.kubeconfig`,
    })
  }
}
