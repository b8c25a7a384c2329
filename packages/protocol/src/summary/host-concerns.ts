import type { HostOverview } from '../resources/overview.ts'
import { pluralize } from '../messages/format-text.ts'
import type { ClusterStatusCheck, StatusCheckContext, Summary } from './concern.ts'
import { causeOfServerLoss, describeCondition, linkTo, serverLossOf } from './condition-concerns.ts'
import { isHostDown, isK3sStillRunning } from './host-status.ts'
import { formatNameList } from '../messages/host-names.ts'

/**
 * Hosts that became unreachable at the same time. `shared` describes a property that only they have, such as
 * `behind 10.20.3.1`, or is null.
 */
type Outage = {
  readonly hosts: readonly HostOverview[]
  readonly since: number
  readonly shared: string | null
}

const SAME_OUTAGE_WINDOW_MS = 60_000
const MIN_HOSTS_FOR_COMMON_CAUSE = 3
const COMMON_CAUSE_FIELDS = [
  ['via', 'behind'],
  ['site', 'in'],
  ['from', 'connected from'],
] as const

const findCommonCause = (hosts: readonly HostOverview[], online: readonly HostOverview[]): string | null => {
  if (hosts.length < MIN_HOSTS_FOR_COMMON_CAUSE) return null
  for (const [field, word] of COMMON_CAUSE_FIELDS) {
    const value = hosts[0]?.[field] ?? null
    const has = (host: HostOverview): boolean => host[field] === value
    if (value !== null && hosts.every(has) && !online.some(has)) return `${word} ${value}`
  }
  return null
}

const sinceOf = ({ silentSince }: HostOverview): number => silentSince ?? 0

/**
 * Groups unreachable hosts by when they disconnected, newest first. A property that an online host also has
 * is not reported as an outage's common cause.
 */
const groupIntoOutages = (
  unreachable: readonly HostOverview[],
  online: readonly HostOverview[],
): readonly Outage[] => {
  const groups: { hosts: HostOverview[]; since: number }[] = []
  for (const host of unreachable.toSorted((a, b) => sinceOf(a) - sinceOf(b))) {
    const last = groups.at(-1)
    if (last !== undefined && sinceOf(host) - last.since <= SAME_OUTAGE_WINDOW_MS) last.hosts.push(host)
    else groups.push({ hosts: [host], since: sinceOf(host) })
  }
  return groups.toReversed().map((group) => ({ ...group, shared: findCommonCause(group.hosts, online) }))
}

const namesOf = (hosts: readonly HostOverview[]): readonly string[] => hosts.map(({ name }) => name)

/**
 * A contact from before the coordinator's start doesn't tell when a host was lost, because the coordinator
 * may have been down itself, or restored from a backup.
 */
const describeSince = (
  { live, clock }: StatusCheckContext,
  state: 'down' | 'unreachable' | 'not responding',
  { isOne, since }: { readonly isOne: boolean; readonly since: number },
): string => {
  const is = isOne ? 'is' : 'are'
  const has = isOne ? 'has' : 'have'
  if (since < live.startedAt) return `${is} ${state} (last recorded contact: ${clock(since)})`
  return state === 'not responding'
    ? `${is} not responding, and ${has} been silent since ${clock(since)}`
    : `${has} been ${state} since ${clock(since)}`
}

/** Returns the coordinator's command for the loss of one of these hosts, if it has one. */
const adviseOnLoss = (
  { cluster: { ifLost } }: StatusCheckContext,
  hosts: readonly HostOverview[],
): readonly string[] =>
  ifLost === undefined || !hosts.some(({ name }) => name === ifLost.hosts[0])
    ? []
    : [
        `If ${formatNameList(ifLost.hosts)} ${ifLost.hosts.length === 1 ? 'is' : 'are'} permanently lost, run \`${ifLost.command}\`.`,
      ]

/** The remedy for another server's fault may need these back first. */
const unreachableServerLines = (context: StatusCheckContext): readonly string[] => {
  const servers = context.silent.filter(({ role }) => role === 'server')
  return servers.length === 0
    ? []
    : [
        `${describeLostHosts(context, servers)} Check power and network there first.`,
        ...adviseOnLoss(context, servers),
      ]
}

/** Reports a cluster that accepts no writes, beginning with the fault that caused it if that is known. */
export const summarizeNoWrites: ClusterStatusCheck = (context) => {
  const loss = serverLossOf(context)
  const cause = causeOfServerLoss(context)
  const { name } = context.cluster
  if (loss === undefined || loss.reason === 'QuorumAtRisk') return []
  const { lines, ...text } =
    cause === undefined ? describeCondition(loss) : describeCondition(cause, loss.message)
  return [
    {
      kind: 'no-writes',
      mark: 'lost',
      about: loss.hosts,
      ...text,
      lines: [
        ...lines,
        ...(cause === undefined ? [] : unreachableServerLines(context)),
        'Pods keep running. Drover resets nothing automatically.',
      ],
      to:
        cause === undefined
          ? { path: `/c/${name}/snapshots`, text: 'See its snapshots' }
          : linkTo(context, cause.hosts),
    },
  ]
}

/** Reports that all of a cluster's hosts are unreachable, so its state is unknown. */
export const summarizeAllUnreachable: ClusterStatusCheck = (context) => {
  const { hosts, silent } = context
  const { name } = context.cluster
  const since = Math.max(...silent.map(sinceOf))
  return hosts.length === 0 || silent.length < hosts.length
    ? []
    : [
        {
          kind: 'all-silent',
          mark: 'silent',
          about: namesOf(hosts),
          sentence: `All hosts in ${name} ${describeSince(context, 'unreachable', { isOne: false, since })}.`,
          lines: [
            'k3s may still be running there. Check their power, and the network between them and the coordinator.',
            ...adviseOnLoss(context, hosts),
          ],
          to: { path: `/c/${name}`, text: `See ${name}` },
        },
      ]
}

const answers = ({ others }: HostOverview): boolean => others.answers === true

const describeAbsence = (
  context: StatusCheckContext,
  hosts: readonly HostOverview[],
  since: number,
): string => {
  const lost = hosts.every(isHostDown) ? 'down' : 'unreachable'
  return describeSince(context, hosts.every(answers) ? 'not responding' : lost, {
    isOne: hosts.length === 1,
    since,
  })
}

const describeLostHosts = (context: StatusCheckContext, lost: readonly HostOverview[]): string =>
  `${formatNameList(namesOf(lost))} ${describeAbsence(context, lost, Math.max(...lost.map(sinceOf)))}.`

/** Returns the evidence and the advice for hosts whose addresses answer, or null unless all of these do. */
const adviseOnHang = (
  { cluster }: StatusCheckContext,
  hosts: readonly HostOverview[],
): readonly string[] | null => {
  const condition = cluster.conditions?.find(
    (one) =>
      one.type === 'Reachable' &&
      one.reason === 'HostNotResponding' &&
      hosts.some(({ name }) => one.hosts.includes(name)),
  )
  if (condition === undefined || !hosts.every(answers)) return null
  return [
    `A machine answers at the address of ${formatNameList(condition.hosts)}. ${condition.evidence ?? ''}`,
    condition.remedy ?? '',
  ]
}

const adviseOnLostServers = (context: StatusCheckContext, lost: readonly HostOverview[]): readonly string[] =>
  adviseOnHang(context, lost) ?? [
    `The control plane of ${context.cluster.name} is running on the others. Check the power and network of the missing one: it catches up automatically when it is back.`,
    ...adviseOnLoss(context, lost),
  ]

/** Reports a cluster that still works but would lose quorum if one more server failed. */
export const summarizeNoRedundancy: ClusterStatusCheck = (context) => {
  const loss = serverLossOf(context)
  const cause = causeOfServerLoss(context)
  if (loss?.reason !== 'QuorumAtRisk') return []
  const lost = context.hosts.filter(
    ({ name, silentSince }) => silentSince !== null && loss.hosts.includes(name),
  )
  const text =
    cause === undefined && lost.length > 0
      ? {
          sentence: `${describeLostHosts(context, lost)} ${loss.message}`,
          lines: adviseOnLostServers(context, lost),
        }
      : describeCondition(cause ?? loss, cause && loss.message)
  return [
    {
      kind: 'no-spare',
      mark: 'lost',
      about: loss.hosts,
      ...text,
      to: linkTo(context, loss.hosts, cause ? '' : 'silent'),
    },
  ]
}

const describeOutageImpact = (hosts: readonly HostOverview[]): string => {
  const [it, they] = hosts.length === 1 ? ['it', 'it reconnects'] : ['them', 'they reconnect']
  if (hosts.every(isK3sStillRunning))
    return `k3s is still running there. Drover can't change ${it} until ${they}.`
  return hosts.some(({ others }) => others.node === 'notReady')
    ? "Where a Node isn't Ready, its pods get no traffic from Services."
    : "Drover can't tell whether k3s is still running there."
}

const summarizeOutage = (
  context: StatusCheckContext,
  { hosts, since, shared }: Outage,
): Omit<Summary, 'cluster'> => {
  const isDown = hosts.every(isHostDown)
  const who =
    hosts.length === 1
      ? namesOf(hosts).join()
      : `${pluralize(hosts.length, 'host')} in ${context.cluster.name}`
  const why = shared === null ? '' : `: all ${shared}`
  return {
    kind: 'silent',
    mark: isDown ? 'lost' : 'silent',
    about: namesOf(hosts),
    sentence: `${who} ${describeAbsence(context, hosts, since)}${why}.`,
    lines: adviseOnHang(context, hosts) ?? [
      describeOutageImpact(hosts),
      shared === null
        ? 'Check power and network there.'
        : 'Check their power, and the switch or the uplink that they share.',
      ...adviseOnLoss(context, hosts),
    ],
    to: linkTo(context, namesOf(hosts), 'silent'),
  }
}

/** Reports unreachable hosts, grouped by when they disconnected. */
export const summarizeUnreachableHosts: ClusterStatusCheck = (context) => {
  const { live, silent } = context
  if (silent.length === 0) return []
  const online = live.hosts.filter(({ silentSince }) => silentSince === null)
  return groupIntoOutages(silent, online).map((cause) => summarizeOutage(context, cause))
}
