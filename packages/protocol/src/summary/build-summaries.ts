import type { ClusterOverview, HostOverview, Overview } from '../resources/overview.ts'
import { formatDuration, pluralize } from '../messages/format-text.ts'
import {
  clusterFaultTolerance,
  type ClusterStatusCheck,
  formatServerCount,
  type StatusCheckContext,
  type Summary,
  SUMMARY_KINDS,
} from './concern.ts'
import {
  OCCUPIED_REASONS,
  rootConditionsOf,
  serverLossOf,
  summarizeConditions,
} from './condition-concerns.ts'
import { isHostFree, isHostUnreachable } from './host-status.ts'
import {
  summarizeAllUnreachable,
  summarizeNoRedundancy,
  summarizeNoWrites,
  summarizeUnreachableHosts,
} from './host-concerns.ts'
import { withDamage } from './outage-damage.ts'
import { compareNames, formatNameList } from '../messages/host-names.ts'
import {
  summarizeBlockedRun,
  summarizeFindings,
  summarizePendingPlan,
  summarizeRunInProgress,
  summarizeShutdown,
} from './work-concerns.ts'

const MAX_NAMES_IN_COMMAND = 5

const subjectOf = (names: readonly string[]): string =>
  `${formatNameList(names)} ${names.length === 1 ? 'is' : 'are'}`

/** A cordon is deliberate, so it only adds a line to the summary of a healthy cluster. */
const cordonedLines = (hosts: readonly HostOverview[]): readonly string[] => {
  const names = hosts.filter(({ cordoned }) => cordoned).map(({ name }) => name)
  const command = `drover uncordon ${names.length > MAX_NAMES_IN_COMMAND ? 'HOST' : names.join(' ')}`
  return names.length === 0
    ? []
    : [`${subjectOf(names)} cordoned. To schedule pods there again, run \`${command}\`.`]
}

/** Reports the hosts that are still rebooting after their run was cancelled or replaced. */
const summarizeUnattendedReboots = (
  clusters: readonly ClusterOverview[],
  hosts: readonly HostOverview[],
): readonly Summary[] => {
  const names = hosts
    .filter(
      ({ rebooting, poweredOff, cluster }) =>
        rebooting && !poweredOff && clusters.find(({ name }) => name === cluster)?.run === null,
    )
    .map(({ name }) => name)
  return names.length === 0 ? [] : [simpleSummary('reconnecting', 'wait', [`${subjectOf(names)} rebooting.`])]
}

/** `cluster` limits the summaries to one cluster, and `clock` formats times. */
type SummaryOptions = {
  readonly cluster?: string | undefined
  readonly clock: StatusCheckContext['clock']
  readonly remedy?: StatusCheckContext['remedy']
}

/**
 * The checks for problems with a cluster's hosts, most serious first. Each one reports only hosts that no
 * earlier check has mentioned.
 */
const HOST_CONCERNS: readonly ClusterStatusCheck[] = [
  summarizeNoWrites,
  summarizeAllUnreachable,
  summarizeNoRedundancy,
  summarizeUnreachableHosts,
]
const OTHER_CONCERNS: readonly ClusterStatusCheck[] = [
  summarizeShutdown,
  summarizeConditions,
  summarizeBlockedRun,
  summarizePendingPlan,
  summarizeRunInProgress,
  summarizeFindings,
]

/**
 * Mutes an outage's summary if each of its hosts is covered by a muted condition: either `Reachable`, or the
 * cluster's condition about lost servers.
 */
const withOutageMute = (
  context: StatusCheckContext,
  summary: Omit<Summary, 'cluster'>,
): Omit<Summary, 'cluster'> => {
  const muted = [
    serverLossOf(context),
    ...rootConditionsOf(context).filter(({ type }) => type === 'Reachable'),
  ]
  const mutes = summary.about.map(
    (host) => muted.find((one) => one?.muted && one.hosts.includes(host))?.muted,
  )
  const [mute] = mutes
  return summary.isMuted === true || !mute || mutes.includes(undefined)
    ? summary
    : { ...summary, isMuted: true, lines: [...summary.lines, `Muted by ${mute.by}: ${mute.reason}`] }
}

/**
 * Mutes a summary while all of the cluster's hosts are unreachable and `offlineAlertAfter` hasn't passed. Any
 * other problem of the cluster is then a consequence of being offline. It also gets time to start
 * afterwards.
 */
const withOfflineAllowance = (
  { cluster: { offlineAlertAfterMs, settlesAt = 0 }, hosts, now, clock }: StatusCheckContext,
  summary: Summary,
): Summary => {
  if (offlineAlertAfterMs === undefined) return summary
  const until = hosts.some(({ silentSince }) => silentSince === null)
    ? settlesAt
    : Math.max(0, ...hosts.map(({ silentSince }) => silentSince ?? 0)) + offlineAlertAfterMs
  return now >= until
    ? summary
    : {
        ...summary,
        isMuted: true,
        lines: [...summary.lines, `No alert before ${clock(until)} (offlineAlertAfter).`],
      }
}

const summarizeCluster = (context: StatusCheckContext): readonly Summary[] => {
  // These hosts are described by their conditions.
  const occupied = rootConditionsOf(context).filter(({ reason }) => OCCUPIED_REASONS.includes(reason))
  const mentioned = new Set(occupied.flatMap(({ hosts }) => hosts))
  const isNew = ({ name }: HostOverview): boolean => !mentioned.has(name)
  const ofHosts = HOST_CONCERNS.flatMap((concern) => {
    const found = concern({ ...context, silent: context.silent.filter(isNew) })
    for (const name of found.flatMap(({ about }) => about)) mentioned.add(name)
    return found.map((one) => withOutageMute(context, one))
  })
  return [...ofHosts, ...OTHER_CONCERNS.flatMap((concern) => concern(context))].map((one) =>
    withOfflineAllowance(context, withDamage(context, { ...one, cluster: context.cluster.name })),
  )
}

const simpleSummary = (
  kind: Summary['kind'],
  mark: Summary['mark'],
  [sentence = '', ...lines]: readonly string[],
): Summary => ({
  kind,
  mark,
  cluster: null,
  about: [],
  sentence,
  lines,
  to: null,
})

const summarizePendingHosts = (hosts: readonly HostOverview[]): readonly Summary[] => {
  const about = hosts.filter(({ state }) => state === 'pending').map(({ name }) => name)
  const sentence = `${subjectOf(about)} waiting for approval.`
  const to = {
    path: about.length === 1 ? `/h/${about.join()}` : '/hosts?differs=pending',
    text: 'Check the fingerprint',
  }
  return about.length === 0 ? [] : [{ ...simpleSummary('pending-host', 'ask', [sentence]), about, to }]
}

const summarizeReconnectingHosts = (
  live: Overview,
  hosts: readonly HostOverview[],
  now: number,
): readonly Summary[] => {
  const offline = hosts.filter(
    (host) =>
      host.cluster !== null &&
      host.silentSince !== null &&
      host.rebooting !== true &&
      !isHostUnreachable(host, live, now),
  )
  const sentence = `Waiting for ${formatNameList(offline.map(({ name }) => name))} to reconnect.`
  return offline.length === 0
    ? []
    : [simpleSummary('reconnecting', 'wait', [sentence, 'After 45 s, a host counts as unreachable.'])]
}

/**
 * Describes the cluster's latest backup on the coordinator. Snapshots on the servers don't count here,
 * because they would be lost with the servers.
 */
const describeLastBackup = (
  { restorePoint, backupAt = restorePoint }: ClusterOverview,
  clock: StatusCheckContext['clock'],
  now: number,
): string => {
  if (restorePoint === null) return 'It has no snapshot to restore yet.'
  if (backupAt === null) return 'The coordinator has no backup of it yet.'
  return `Last backup: ${clock(backupAt)}, ${formatDuration(now - backupAt)} ago.`
}

/** The count of Ready nodes is left out unless the servers have reported the state of every Node. */
const describeHealthyCluster = (
  cluster: ClusterOverview,
  hosts: readonly HostOverview[],
  clock: StatusCheckContext['clock'],
): string => {
  const nodes = hosts.filter((host) => host.cluster === cluster.name).map(({ others }) => others.node)
  const ready = nodes.includes(null)
    ? ''
    : `${String(nodes.filter((node) => node === 'ready').length)}/${pluralize(nodes.length, 'node')} Ready, `
  const proved = cluster.provedAt ? `, restore proved at ${clock(cluster.provedAt)}` : ''
  return `${cluster.name} is healthy: ${ready}${formatServerCount(cluster.votes.of, clusterFaultTolerance(cluster))}${proved}.`
}

const describeHealthyFleet = (
  clusters: readonly ClusterOverview[],
  clock: StatusCheckContext['clock'],
): string => {
  const oldest = Math.min(...clusters.map(({ provedAt }) => provedAt ?? 0))
  return `All ${pluralize(clusters.length, 'cluster')} are healthy${oldest > 0 ? `, each with a restore proved since ${clock(oldest)}` : ''}.`
}

const healthySummary = (
  { hosts }: Overview,
  clusters: readonly ClusterOverview[],
  { clock, now }: Pick<StatusCheckContext, 'clock' | 'now'>,
): Summary => {
  const [only] = clusters
  const free = hosts.filter(isHostFree).length
  if (only === undefined)
    return simpleSummary('well', 'next', [
      hosts.length === 0
        ? 'No hosts yet.'
        : `${pluralize(free, 'host')} ${free === 1 ? 'is' : 'are'} free. Describe the cluster you want.`,
    ])
  if (only.conditions === undefined)
    return simpleSummary('well', 'next', ['The coordinator is too old to check the health of clusters.'])
  if (clusters.length > 1)
    return simpleSummary('well', 'well', [describeHealthyFleet(clusters, clock), ...cordonedLines(hosts)])
  if (only.votes.of > 0)
    return simpleSummary('well', 'well', [
      describeHealthyCluster(only, hosts, clock),
      describeLastBackup(only, clock, now),
      ...cordonedLines(hosts.filter(({ cluster }) => cluster === only.name)),
    ])
  return simpleSummary('well', 'next', [
    `${only.name} has no running server yet.`,
    'Apply its spec again to continue.',
  ])
}

/** Muted summaries and mere notices rank last, so that they never hide another summary. */
const rankOf = ({ kind, mark, isMuted }: Summary): number =>
  SUMMARY_KINDS.indexOf(kind) + (isMuted === true ? 20 : 0) + (mark === 'next' ? 40 : 0)

/** Builds the status summaries for an overview, most serious first. The first one is the headline. */
export const buildSummaries = (
  live: Overview,
  options: SummaryOptions,
  now: number,
): readonly [Summary, ...Summary[]] => {
  const { cluster: only, clock, remedy = () => null } = options
  const clusters = live.clusters.filter(({ name }) => only === undefined || name === only)
  const members = Map.groupBy(live.hosts, ({ cluster }) => cluster)
  const shown = only === undefined ? live.hosts : (members.get(only) ?? [])
  const [first = healthySummary(live, clusters, { clock, now }), ...rest] = [
    ...clusters.flatMap((cluster) => {
      const hosts = members.get(cluster.name) ?? []
      const silent = hosts.filter((host) => isHostUnreachable(host, live, now))
      return summarizeCluster({ live, cluster, hosts, silent, now, clock, remedy })
    }),
    ...summarizePendingHosts(shown),
    ...summarizeUnattendedReboots(clusters, shown),
    ...summarizeReconnectingHosts(live, shown, now),
  ].toSorted((a, b) => rankOf(a) - rankOf(b) || compareNames(a.cluster ?? '', b.cluster ?? ''))
  return [first, ...rest]
}

/** Formats times for a reader whose time zone is unknown: `07:04 UTC`, with the date unless it is today. */
export const utcTimeFormatter =
  (now: number): StatusCheckContext['clock'] =>
  (at) => {
    const text = new Date(at).toISOString()
    const today = new Date(now).toISOString().slice(0, 10)
    return `${text.startsWith(today) ? '' : `${text.slice(0, 10)} `}${text.slice(11, 16)} UTC`
  }
