import type {
  ClusterOverview,
  ClusterResponse,
  Condition,
  HostOverview,
  HostResponse,
} from '@drover/protocol'
import {
  ensureFullStop,
  describeFailureImpact,
  hasK3sFailed,
  isHostFree,
  type StatusIconKind,
  formatMessage,
} from '@drover/protocol/summary'
import { type PageContextValue, useQuery, usePage, usePollingRound } from '../live/page-context.ts'
import { StatusHeadline } from '../parts/headline.tsx'
import { Conditions, Evidence, explainCondition, problemsOf, useHostFaults } from '../parts/conditions.tsx'
import { FixButton } from '../parts/fix-button.tsx'
import { findingTexts } from '../parts/findings.tsx'
import { hostStatusLabel } from '../format.ts'
import { HostActions } from './host-actions.tsx'
import { HostDetails } from './host-facts.tsx'
import { HostLogs } from './host-logs.tsx'

/** The headline of a host that is online and runs no step. */
const idleHeadline = (
  host: HostOverview,
  cluster: ClusterOverview | undefined,
  hasFindings: boolean,
): readonly [StatusIconKind, string] => {
  const { name } = host
  if (cluster === undefined && !isHostFree(host)) return ['ask', `${name} is in no cluster, but has k3s.`]
  const problems = cluster === undefined ? [] : problemsOf({ cluster, host: name })
  if (hasFindings || problems.some(({ status }) => status === 'False'))
    return ['ask', `${name} needs attention.`]
  if (problems.length > 0) return ['wait', `Drover can't tell whether ${name} is healthy.`]
  return ['well', cluster === undefined ? `${name} is free.` : `${name} is healthy.`]
}

const hostHeadline = (
  { live, now }: PageContextValue,
  host: HostOverview,
  hasFindings: boolean,
): readonly [StatusIconKind, string] => {
  const cluster = live.clusters.find(({ name }) => name === host.cluster)
  const [mark, status] = hostStatusLabel(host, cluster?.waits ?? [], now)
  if (mark === null) return idleHeadline(host, cluster, hasFindings)
  const isClause = mark === 'work' || (mark === 'lost' && hasK3sFailed(host))
  return [mark, ensureFullStop(`${host.name}${isClause ? ':' : ' is'} ${status}`)]
}

/**
 * Returns the fault for the headline. Returns undefined while a step is running or the host is unreachable,
 * because the headline then names that cause instead of the faults that result from it.
 */
const leadingFault = (
  { does, silentSince }: HostOverview,
  [first]: readonly Condition[],
): Condition | undefined =>
  does === null && silentSince === null && first?.status === 'False' ? first : undefined

const faultHeadline = (fault: Condition, now: number) =>
  ({ mark: 'lost', sentence: fault.message, lines: explainCondition(fault, now) }) as const

const describeClusterRole = (cluster: ClusterResponse | null, { name }: HostOverview): readonly string[] => {
  const member = cluster?.members.find(({ host }) => host === name)
  if (!cluster || !member) return []
  return [
    `It is ${member.role === 'server' ? 'a server' : 'an agent'} in ${cluster.name}.${member.online && member.k3s === 'active' ? ` If it died, ${describeFailureImpact(cluster, member)}.` : ''}`,
  ]
}

const describeDamage = (cluster: ClusterOverview | undefined, { name }: HostOverview): readonly string[] =>
  cluster?.outage?.hosts.find(({ host }) => host === name)?.lines ?? []

const describeMaintenance = ({ cordoned, rebootPending }: HostOverview): readonly string[] => [
  ...(cordoned ? ['It is cordoned, so no new pods start on it.'] : []),
  ...(rebootPending ? ['A reboot is pending.'] : []),
]

const fingerprintHint = ({ state }: HostOverview, details: HostResponse | null): readonly string[] =>
  state === 'pending' && details
    ? [`Approve it only if the join command printed this fingerprint: \`${details.fingerprint}\``]
    : []

/** The host screen: the host's status, and what would happen if it failed. */
export const HostScreen = ({ host }: { readonly host: HostOverview }) => {
  const page = usePage()
  const own = page.live.clusters.find(({ name }) => name === host.cluster)
  const details = useQuery(
    'host.read',
    { params: { name: host.name } },
    `${JSON.stringify(host)}${String(usePollingRound(30_000))}`,
  ).value
  const cluster = useQuery('cluster.read', own ? { params: { name: own.name } } : null, own).value
  const found = [
    ...host.findings.map((message) => ensureFullStop(formatMessage(message))),
    ...findingTexts(own?.findings.filter(({ on }) => on.includes(host.name)) ?? [], 'fatal', 'asks'),
  ]
  const { faults, again } = useHostFaults(own, host.name)
  const fault = leadingFault(host, faults)
  const [mark, sentence] = hostHeadline(page, host, found.length > 0)
  const headline = fault === undefined ? { mark, sentence, lines: [] } : faultHeadline(fault, page.now)
  return (
    <>
      <StatusHeadline
        {...headline}
        lines={[
          ...headline.lines,
          ...describeDamage(own, host),
          ...fingerprintHint(host, details),
          ...found,
          ...describeClusterRole(cluster, host),
          ...describeMaintenance(host),
        ]}
      >
        {fault && <Evidence text={fault.evidence ?? host.fatal} />}
        <HostActions host={host}>
          <FixButton first cluster={String(host.cluster)} condition={fault} />
        </HostActions>
      </StatusHeadline>
      {own && (
        <Conditions
          cluster={own}
          host={host.name}
          faults={faults.filter((one) => one !== fault)}
          onMute={again}
        />
      )}
      {details && <HostDetails host={host} details={details} />}
      <HostLogs host={host} />
    </>
  )
}
