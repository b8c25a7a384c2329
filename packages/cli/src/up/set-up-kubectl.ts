import { asProblem, CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { fetchAdminKubeconfig } from '../kubeconfig/fetch-kubeconfig.ts'
import { checkMergeTarget, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import type { SshHost } from './check-hosts.ts'
import { firstPassing, ipOf } from './choose-addresses.ts'
import type { EnrolledHost } from './enrol-hosts.ts'
import { addressOf, urlOf } from './options.ts'
import type { Session } from './session.ts'
import { fetchCluster } from '../queries/resources.ts'

export type KubectlAccess = {
  readonly path: string
  readonly context: string
  readonly server: string
  /** Set if this machine reaches the API only through an ssh tunnel to this host. */
  readonly tunnel: { readonly host: SshHost; readonly forward: string } | null
}

const API_PORT = 6443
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

/**
 * Merges the admin kubeconfig, with an address that works from this machine: the cluster's own, a server's
 * address or name in ssh if the certificate has it, or else the local end of a tunnel.
 */
export const setUpKubectl = async (
  { progress, ifInterrupted }: Session,
  io: Io,
  { name, hosts }: { readonly name: string; readonly hosts: readonly EnrolledHost[] },
): Promise<KubectlAccess> => {
  ifInterrupted(`Cluster ${name} is running. Only your kubeconfig is missing.`)
  progress.stage('Fetching the kubeconfig')
  const text = await fetchAdminKubeconfig(io, name)
  const { spec, members } = await fetchCluster(io, name)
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
  try {
    return {
      ...mergeKubeconfig(text.replace(SERVER_LINE, `$1${server}`), { useContext: true }),
      server,
      tunnel,
    }
  } catch (error) {
    throw new CliError(1, `${name} is running, but ${asProblem(error).message}`, {
      remedy: `To get the kubeconfig in a file of its own: drover kubeconfig ${name} --to ${name}.kubeconfig`,
    })
  }
}
