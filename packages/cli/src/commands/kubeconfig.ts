import { X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { Option } from 'commander'
import { shellLine } from '@drover/protocol'
import {
  CLUSTER_ROLES,
  KUBECONFIG_MINUTES,
  KUBERNETES_ROLES,
  type KubernetesRole,
} from '@drover/protocol/kubeconfig'
import { formatDuration, isApiEndpoint } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { describeCheck, localNetworkLines } from '../direct/server-link.ts'
import { failoverLines, mergeWithFailover, usesFailover } from '../direct/set-up-failover.ts'
import { nameArgument, parseDurationMinutes } from '../input/arguments.ts'
import type { Io } from '../io.ts'
import {
  fetchEverydayKubeconfig,
  rememberEverydayKubeconfig,
  usesEverydayKubeconfig,
} from '../direct/everyday-kubeconfig.ts'
import { fetchAdminKubeconfig } from '../kubeconfig/fetch-kubeconfig.ts'
import { checkMergeTarget, entriesOf, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import {
  fetchPersonalKubeconfig,
  kubeconfigListing,
  revokePersonalKubeconfigs,
} from '../kubeconfig/personal-kubeconfig.ts'
import { renderList } from '../render/text/list-output.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { printResult } from '../output.ts'
import { isSameCluster } from '../kubeconfig/choose-entries.ts'
import {
  assertWritable,
  readKubeconfigFile,
  refuseFile,
  writePrivateFile,
} from '../kubeconfig/kubeconfig-file.ts'
import { formatUtcDate } from '../render/text/units.ts'
import { fetchCluster } from '../queries/resources.ts'

const refuseOtherEntries = (path: string): Error =>
  refuseFile(path, 'has other clusters or users, which would be lost', 'Add --merge to keep them')

/** Throws unless the file is missing, empty, or a writable kubeconfig with one cluster and one user. */
const checkSaveTarget = (path: string): void => {
  const { clusters, users, text } = readKubeconfigFile(path)
  if (clusters.length > 1 || users.length > 1) throw refuseOtherEntries(path)
  if (clusters.length === 0 && /^\s*#/m.test(text))
    throw refuseFile(path, "isn't a kubeconfig", 'Move it away')
  assertWritable(path)
}

/** Writes a kubeconfig to a file of its own. It replaces only an earlier kubeconfig of the same cluster. */
export const saveKubeconfig = (text: string, path: string): { path: string; context: string } => {
  checkSaveTarget(path)
  const { clusters: added, contexts } = entriesOf(text)
  const [old] = readKubeconfigFile(path).clusters
  const isRebuilt = old?.name === added.name && old.settings['server'] === added.settings['server']
  if (old !== undefined && !isRebuilt && !isSameCluster(old.settings, added.settings))
    throw refuseOtherEntries(path)
  writePrivateFile(path, text)
  return { path: resolve(path), context: contexts.name }
}

/** Returns when the client certificate in a kubeconfig expires (Unix time in ms), or null if there is none. */
export const kubeconfigExpiresAt = (text: string): number | null => {
  const [, encoded] = /^ *client-certificate-data: (\S+)$/m.exec(text) ?? []
  if (encoded === undefined) return null
  try {
    return Date.parse(new X509Certificate(Buffer.from(encoded, 'base64')).validTo)
  } catch {
    return null
  }
}

type Options = {
  readonly everyday?: boolean
  readonly merge?: boolean
  readonly failover?: boolean
  readonly to?: string
  readonly server?: string
  readonly role?: KubernetesRole
  readonly user?: string
  readonly for?: number
}

/** With either option, the command lists or revokes kubeconfigs instead of fetching a kubeconfig. */
type ListOptions = { readonly list?: boolean; readonly revoke?: string }

/** A kubeconfig, its fields for `-o json`, and the lines to print about it. */
type FetchedKubeconfig = {
  readonly text: string
  readonly details: object
  readonly notes: readonly string[]
}

const isPersonal = (options: Options): boolean =>
  options.everyday === true || (options.role ?? options.user ?? options.for) !== undefined

const kindOptionOf = (options: Options): string => {
  if (options.everyday === true) return ' --everyday'
  return isPersonal(options) ? ` --role ${options.role ?? 'view'}` : ''
}

const parseLifetime = (text: string): number => {
  const minutes = parseDurationMinutes(text)
  if (minutes >= KUBECONFIG_MINUTES.min && minutes <= KUBECONFIG_MINUTES.max) return minutes
  throw new CliError(2, `a personal kubeconfig can't last ${text}: use --for with 10m to 7d`)
}

const parsePath = (text: string): string => {
  if (text !== '' && text !== '-') return text
  throw new CliError(2, '--to needs the name of a file: leave it out to print the kubeconfig')
}

const fetchAdmin = async (io: Io, cluster: string, { server }: Options): Promise<FetchedKubeconfig> => {
  const text = await fetchAdminKubeconfig(io, cluster, server).catch((error: unknown) => {
    if (!(error instanceof CliError) || error.code !== 'auth.forbidden') throw error
    const remedy = `To get a personal kubeconfig instead: drover kubeconfig ${cluster} --role view`
    throw new CliError(error.exitCode, error.message, { remedy, code: error.code })
  })
  // k3s renews its own certificate, but not the copy in an exported file.
  const expiresAt = kubeconfigExpiresAt(text)
  const expiry = (at: number): string =>
    `valid until ${formatUtcDate(at)}; before that, get a new one with drover kubeconfig ${cluster}`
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
      `this is the cluster's own admin kubeconfig, which can't be revoked; for one that can, run drover kubeconfig ${cluster} --role admin`,
      ...(expiresAt === null ? [] : [expiry(expiresAt)]),
    ],
  }
}

const fetchPersonal = async (io: Io, cluster: string, options: Options): Promise<FetchedKubeconfig> => {
  const { role = 'view', user, server, for: forMinutes } = options
  const { text, details } = await (options.everyday === true
    ? fetchEverydayKubeconfig(io, cluster, server)
    : fetchPersonalKubeconfig(io, cluster, { role, user, server, forMinutes }))
  const access = details.role === 'admin' ? CLUSTER_ROLES.admin : `${role} in all namespaces`
  return {
    text,
    details: { ...details, revocable: true },
    notes: [
      `${details.user} has ${access} for ${formatDuration(details.expiresAt - details.issuedAt)}; to end that early, run drover kubeconfig ${cluster} --revoke ${details.id}`,
    ],
  }
}

/**
 * Warns if a plain kubeconfig's only address may not work, because that server is offline or the cluster
 * needs the relay. A failed lookup is ignored, because the kubeconfig is still valid.
 */
const warnAboutAddress = async (io: Io, name: string, options: Options): Promise<void> => {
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

const renewCommand = (cluster: string, { role, user, for: minutes, to, everyday }: Options): string => {
  const given = { role, user, for: minutes && `${String(minutes)}m`, to: to && resolve(to) }
  const flags = Object.entries(given).flatMap(([name, value]) => (value ? [`--${name}`, value] : []))
  return shellLine([
    'drover',
    'kubeconfig',
    cluster,
    ...(everyday === true ? ['--everyday'] : []),
    '--failover',
    ...flags,
  ])
}

const storeWithFailover = async (
  io: Io,
  { name, text }: { name: string; text: string },
  options: Options,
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
        `Open TCP port 6443 to it, or give Drover an ssh login for each server with drover add host root@HOST. For a cluster behind NAT, add relay: true to its spec. For a plain kubeconfig: drover kubeconfig ${name} --merge --no-failover`,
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
  { failover, merge, server, to }: Options,
): Promise<boolean> =>
  failover ??
  (merge === true &&
    server === undefined &&
    (usesFailover(io.profile(), cluster, to) || (await allowsRelay(io, cluster))))

/** Merges or saves the kubeconfig as the options say. Returns null if it is to be printed. */
const store = async (
  io: Io,
  kubeconfig: { name: string; text: string },
  options: Options,
): Promise<StoredKubeconfig | null> => {
  const { name, text } = kubeconfig
  const { merge, to } = options
  if (await wantsFailover(io, name, options)) return storeWithFailover(io, kubeconfig, options)
  if (merge === true) return mergeKubeconfig(text, to === undefined ? {} : { path: to })
  return to === undefined ? null : saveKubeconfig(text, to)
}

/** Checks the target file before the request, so that no certificate is issued that can't be saved. */
const checkTarget = ({ merge, failover, to }: Options): void => {
  if (merge === true || failover === true) checkMergeTarget(to)
  else if (to !== undefined) checkSaveTarget(to)
}

const getKubeconfig = async (io: Io, cluster: string, options: Options): Promise<void> => {
  checkTarget(options)
  const { text, details, notes } = await (isPersonal(options) ? fetchPersonal : fetchAdmin)(
    io,
    cluster,
    options,
  )
  const stored = await store(io, { name: cluster, text }, options)
  if (stored === null) printResult(io, { ...details, kubeconfig: text }, text)
  else {
    const { path, context } = stored
    if (options.everyday === true) rememberEverydayKubeconfig(io, cluster, { text, path })
    printResult(io, { ...details, path, context }, sanitizeText(`wrote context ${context} to ${path}\n`))
  }
  const { lines = [] } = stored ?? {}
  for (const note of [...lines, ...notes]) io.err(sanitizeText(`${note}\n`))
  if (options.server === undefined && lines.length === 0) await warnAboutAddress(io, cluster, options)
}

/** A merge that only updates the address must not replace a revocable context with the admin kubeconfig. */
const withKindOfContext = (io: Io, cluster: string, options: Options): Options => {
  const { everyday, merge, failover, to } = options
  const replacesContext =
    everyday === undefined && !isPersonal(options) && (merge === true || failover === true)
  return replacesContext && usesEverydayKubeconfig(io, cluster, to) ? { ...options, everyday: true } : options
}

const run = async (io: Io, cluster: string, options: Options & ListOptions): Promise<void> => {
  const { list, revoke } = options
  if (list !== true && revoke === undefined)
    return getKubeconfig(io, cluster, withKindOfContext(io, cluster, options))
  const kubeconfigs =
    revoke === undefined
      ? await io.client().call('kubeconfig.list', { params: { name: cluster } })
      : await revokePersonalKubeconfigs(io, cluster, revoke)
  printResult(io, kubeconfigs, renderList(kubeconfigs, kubeconfigListing(cluster, io.now()), 'table'))
}

const FOR_GETTING = ['everyday', 'merge', 'failover', 'to', 'server', 'role', 'user', 'for']

const EXAMPLES = `
Without --everyday or --role, this is the cluster's own admin kubeconfig, which can't be revoked.

Example: drover kubeconfig home --everyday
Example: drover kubeconfig home --everyday --failover
Example: drover kubeconfig home --role view --user anna --for 2h --to anna.kubeconfig
Example: drover kubeconfig home --revoke anna`

export const kubeconfig: CliCommand = (command, io) => {
  command
    .description('get, list or revoke kubeconfigs of a cluster')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addOption(
      new Option('--everyday', "merge an admin's revocable kubeconfig that lasts as long as your token")
        .implies({ merge: true })
        .conflicts(['role', 'user', 'for']),
    )
    .option('--no-everyday', 'with --merge, replace such a context with the admin kubeconfig')
    .option('--merge', 'add it to $KUBECONFIG or ~/.kube/config, and switch to its context')
    .addOption(
      new Option(
        '--failover',
        'merge a context that switches to another server if one fails, and can use the relay; it needs drover',
      ).conflicts('server'),
    )
    .option('--no-failover', 'with --merge, replace such a context with a plain one')
    .option(
      '--to <file>',
      'write it to this file, with mode 0600; with --merge, add it to this file',
      parsePath,
    )
    .addOption(
      new Option('--role <role>', 'get a personal, revocable kubeconfig; admin is cluster-admin').choices(
        KUBERNETES_ROLES,
      ),
    )
    .option('--user <name>', 'who the personal kubeconfig is for (default: you; others need the role admin)')
    .option('--for <duration>', 'how long it lasts, from 10m to 7d (default: 8h)', parseLifetime)
    .option(
      '--server <host>',
      'connect through this server, and use its address instead of the API endpoint',
      nameArgument,
    )
    .addOption(new Option('--list', 'list the personal kubeconfigs').conflicts([...FOR_GETTING, 'revoke']))
    .addOption(
      new Option('--revoke <id-or-user>', 'revoke a personal kubeconfig, or all of one user').conflicts(
        FOR_GETTING,
      ),
    )
    .addHelpText('after', EXAMPLES)
    .action((cluster: string, options: Options & ListOptions) => run(io, cluster, options))
}
