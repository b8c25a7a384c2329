// Fetches a kubeconfig, and prints, saves or merges it.
import { resolve } from 'node:path'
import { shellLine } from '@drover/protocol'
import { CLUSTER_ROLES, type KubernetesRole } from '@drover/protocol/kubeconfig'
import { formatDuration, formatUtcDate, isApiEndpoint } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { KnownServer } from './known-fleet.ts'
import { describeCheck, localNetworkLines } from './server-link.ts'
import { usesFailover } from './kubectl-access.ts'
import { failoverLines, mergeWithFailover } from './set-up-failover.ts'
import type { Io } from '../io.ts'
import {
  adminKubeconfigCommand,
  fetchEverydayKubeconfig,
  offerAdminKubeconfig,
  rememberEverydayKubeconfig,
} from './everyday-kubeconfig.ts'
import { fetchAdminKubeconfig, kubeconfigExpiresAt } from '../kubeconfig/fetch-kubeconfig.ts'
import { checkMergeTarget, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import { fetchPersonalKubeconfig } from '../kubeconfig/personal-kubeconfig.ts'
import { checkSaveTarget, saveKubeconfig } from '../kubeconfig/save-kubeconfig.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { printResult } from '../output.ts'
import { fetchCluster } from '../queries/resources.ts'

/** The options that choose the kubeconfig's certificate. */
type CertificateOptions = {
  readonly adminKubeconfig?: boolean
  readonly everyday?: boolean
  readonly role?: KubernetesRole
  readonly user?: string
  readonly for?: number
}

export type KubeconfigOptions = CertificateOptions & {
  readonly merge?: boolean
  readonly failover?: boolean
  readonly to?: string
  readonly server?: string
}

/** A kubeconfig, its fields for `-o json`, and the lines to print about it. */
type FetchedKubeconfig = {
  readonly text: string
  readonly details: object
  readonly notes: readonly string[]
}

const isMerge = ({ merge, failover }: KubeconfigOptions): boolean => merge === true || failover === true

const kindOptionOf = ({ adminKubeconfig, everyday, role = 'view' }: KubeconfigOptions): string => {
  if (adminKubeconfig === true) return ' --admin-kubeconfig'
  return everyday === true ? '' : ` --role ${role}`
}

/** The admin kubeconfig goes into a file of its own, which is easy to delete afterwards. */
const offeredCommand = (cluster: string, options: KubeconfigOptions): string =>
  [
    adminKubeconfigCommand(cluster),
    ...(options.server === undefined ? [] : [`--server ${options.server}`]),
    `--to ${cluster}-admin.kubeconfig`,
  ].join(' ')

const fetchAdmin = async (
  io: Io,
  cluster: string,
  { server }: KubeconfigOptions,
): Promise<FetchedKubeconfig> => {
  const text = await fetchAdminKubeconfig(io, cluster, server).catch((error: unknown) => {
    if (!(error instanceof CliError) || error.code !== 'auth.forbidden') throw error
    const remedy = `To get a personal kubeconfig instead: drover kubeconfig ${cluster} --role view`
    throw new CliError(error.exitCode, error.message, { remedy, code: error.code })
  })
  // k3s renews its own certificate, but not the copy in an exported file.
  const expiresAt = kubeconfigExpiresAt(text)
  const expiry = (at: number): string =>
    `valid until ${formatUtcDate(at)}; before that, get a new one with ${adminKubeconfigCommand(cluster)}`
  return {
    text,
    details: {
      id: null,
      cluster,
      kubernetesUser: 'system:admin',
      role: 'admin',
      expiresAt,
      revocable: false,
    },
    notes: [
      `this is the cluster's own admin kubeconfig, which can't be revoked; for one that can, run drover kubeconfig ${cluster}`,
      ...(expiresAt === null ? [] : [expiry(expiresAt)]),
    ],
  }
}

const fetchPersonal = async (
  io: Io,
  cluster: string,
  options: KubeconfigOptions,
): Promise<FetchedKubeconfig> => {
  const { role = 'view', user, server, for: forMinutes } = options
  const { text, details } = await (options.everyday === true
    ? fetchEverydayKubeconfig(io, cluster, server).catch(
        offerAdminKubeconfig(offeredCommand(cluster, options)),
      )
    : fetchPersonalKubeconfig(io, cluster, { role, user, server, forMinutes }))
  const access = details.role === 'admin' ? CLUSTER_ROLES.admin : `${role} in all namespaces`
  const sooner = options.everyday === true ? ', or until your token is rotated or revoked' : ''
  return {
    text,
    details: { ...details, revocable: true },
    notes: [
      `${details.user} has ${access} for ${formatDuration(details.expiresAt - details.issuedAt)}${sooner}; to end that early, run drover kubeconfig ${cluster} --revoke ${details.id}`,
    ],
  }
}

/**
 * Warns if a plain kubeconfig's only address may not work, because that server is offline or the cluster
 * needs the relay. A failed lookup is ignored, because the kubeconfig is still valid.
 */
const warnAboutAddress = async (io: Io, name: string, options: KubeconfigOptions): Promise<void> => {
  const cluster = await fetchCluster(io, name).catch(() => null)
  if (cluster?.spec?.relay === true)
    io.err(
      sanitizeText(
        `this kubeconfig doesn't use the relay; for one that does, run ${renewCommand(name, options)}\n`,
      ),
    )
  const servers = cluster?.members.filter((member) => member.role === 'server') ?? []
  const offline = servers.find(
    (server) => !server.online && cluster !== null && isApiEndpoint(cluster, server),
  )
  const other = servers.find((server) => server.online)
  if (offline === undefined || other === undefined) return
  io.err(
    sanitizeText(
      `this kubeconfig points to ${offline.ip}, but ${offline.host} is unreachable; to go through ${other.host} instead, run drover kubeconfig ${name} --server ${other.host}${kindOptionOf(options)}\n`,
    ),
  )
}

type StoredKubeconfig = {
  readonly path: string
  readonly context: string
  readonly lines?: readonly string[]
}

const renewCommand = (
  cluster: string,
  { role, user, for: minutes, to, adminKubeconfig }: KubeconfigOptions,
): string => {
  const given = { role, user, for: minutes && `${String(minutes)}m`, to: to && resolve(to) }
  const flags = Object.entries(given).flatMap(([name, value]) => (value ? [`--${name}`, value] : []))
  return shellLine([
    'drover',
    'kubeconfig',
    cluster,
    ...(adminKubeconfig === true ? ['--admin-kubeconfig'] : []),
    '--failover',
    ...flags,
  ])
}

/** Returns the next step when no route leads to any server. */
export const routeAdvice = (cluster: string, servers: readonly KnownServer[]): string =>
  servers.some(({ relayFolder }) => relayFolder !== undefined)
    ? `The relay is already on. A busy host can answer too late, so check drover status ${cluster}, and try again.`
    : 'Open TCP port 6443 to it, or give Drover an ssh login for each server with drover add host root@HOST. For a cluster behind NAT, add relay: true to its spec.'

const storeWithFailover = async (
  io: Io,
  { name, text }: { name: string; text: string },
  options: KubeconfigOptions,
) => {
  const request = { profile: io.profile(), text, renew: renewCommand(name, options), path: options.to }
  const { merged, servers } = await mergeWithFailover({ ...request, cluster: await fetchCluster(io, name) })
  if (merged !== null) return { ...merged, lines: failoverLines(merged.context, servers) }
  const causes = servers.map((server) => `\n  ${server.name} is ${describeCheck(server.check)}`)
  throw new CliError(
    1,
    `this machine reaches no server of ${name}; the kubeconfig is unchanged${causes.join('')}`,
    {
      remedy: [
        ...localNetworkLines(servers),
        `${routeAdvice(name, servers)} For a plain kubeconfig: drover kubeconfig ${name}${kindOptionOf(options)} --merge --no-failover`,
      ].join('\n'),
    },
  )
}

const allowsRelay = async (io: Io, name: string): Promise<boolean> =>
  (await fetchCluster(io, name).catch(nullOnCliError))?.spec?.relay === true

/**
 * Decides whether the kubeconfig gets failover. By default, a merge keeps existing failover, because a
 * cluster's contexts share one address. A merge also adds failover if the cluster allows the relay, because
 * only the forwarder can use the relay.
 */
const wantsFailover = async (
  io: Io,
  cluster: string,
  { failover, merge, server, to }: KubeconfigOptions,
): Promise<boolean> =>
  failover ??
  (merge === true &&
    server === undefined &&
    (usesFailover(io.profile(), cluster, to) || (await allowsRelay(io, cluster))))

/** Merges or saves the kubeconfig as the options say. Returns null if it is to be printed. */
const store = async (
  io: Io,
  kubeconfig: { name: string; text: string },
  options: KubeconfigOptions,
): Promise<StoredKubeconfig | null> => {
  const { name, text } = kubeconfig
  const { merge, to } = options
  if (await wantsFailover(io, name, options)) return storeWithFailover(io, kubeconfig, options)
  if (merge === true) return mergeKubeconfig(text, to === undefined ? {} : { path: to })
  return to === undefined ? null : saveKubeconfig(text, to)
}

/** Checks the target file before the request, so that no certificate is issued that can't be saved. */
const checkTarget = (options: KubeconfigOptions): void => {
  const { to } = options
  if (isMerge(options)) checkMergeTarget(to)
  else if (to !== undefined) checkSaveTarget(to)
}

/** Without an option for the kind, an admin gets the everyday kubeconfig, and everyone else a personal one. */
const withKind = async (io: Io, options: KubeconfigOptions): Promise<KubeconfigOptions> => {
  const { adminKubeconfig, everyday, role, user } = options
  if ((adminKubeconfig ?? everyday ?? role ?? user ?? options.for) !== undefined) return options
  return { ...options, everyday: (await io.client().call('access.own')).role === 'admin' }
}

export const getKubeconfig = async (io: Io, cluster: string, given: KubeconfigOptions): Promise<void> => {
  checkTarget(given)
  const options = await withKind(io, given)
  const { text, details, notes } = await (options.adminKubeconfig === true ? fetchAdmin : fetchPersonal)(
    io,
    cluster,
    options,
  )
  const stored = await store(io, { name: cluster, text }, options)
  if (stored === null) printResult(io, { ...details, kubeconfig: text }, text)
  else {
    const { path, context } = stored
    if (options.everyday === true && isMerge(options)) rememberEverydayKubeconfig(io, cluster, { text, path })
    printResult(io, { ...details, path, context }, sanitizeText(`wrote context ${context} to ${path}\n`))
  }
  const { lines = [] } = stored ?? {}
  for (const note of [...lines, ...notes]) io.err(sanitizeText(`${note}\n`))
  if (options.server === undefined && lines.length === 0) await warnAboutAddress(io, cluster, options)
}
