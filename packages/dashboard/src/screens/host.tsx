import type { ClusterResponse, HostOverview } from '@drover/protocol'
import {
  ensureFullStop,
  describeFailureImpact,
  hasK3sFailed,
  type StatusIconKind,
  formatMessage,
} from '@drover/protocol/summary'
import { type PageContextValue, useQuery, usePage } from '../live/page-context.ts'
import { StatusHeadline } from '../parts/headline.tsx'
import { useFindingTexts } from '../parts/findings.tsx'
import { Section } from '../parts/section.tsx'
import { withQuery } from '../page-location.ts'
import { hostStatusLabel } from '../format.ts'
import { HostActions } from './host-actions.tsx'
import { HostDetails } from './host-facts.tsx'

const Logs = ({ host: { name, role, silentSince } }: { readonly host: HostOverview }) => {
  const { place, url } = usePage()
  const units = [
    ...(role === null ? [] : ([role === 'server' ? 'k3s' : 'k3s-agent'] as const)),
    'drover-agent',
  ] as const
  const unit = units.find((one) => one === place.query.get('log'))
  const { value, refusal, again } = useQuery(
    'host.logs',
    unit ? { params: { name }, query: { unit, lines: '100' } } : null,
  )
  return (
    silentSince === null && (
      <Section title="Service logs">
        <p class="tabs">
          {units.map((one) => (
            <a href={withQuery(url, 'log', one)} aria-current={one === unit || undefined} onClick={again}>
              {one}
            </a>
          ))}
        </p>
        {unit && (
          <pre tabIndex={0} role="region" aria-label={`Latest log lines from ${unit}`}>
            {refusal?.message ?? value?.lines.join('\n') ?? 'Loading…'}
          </pre>
        )}
      </Section>
    )
  )
}

const hostHeadline = (
  { live, now }: PageContextValue,
  host: HostOverview,
  hasFindings: boolean,
): readonly [StatusIconKind, string] => {
  const { name, cluster } = host
  const [mark, status] = hostStatusLabel(
    host,
    live.clusters.find((one) => one.name === cluster)?.waits ?? [],
    now,
  )
  if (mark !== null)
    return [
      mark,
      ensureFullStop(
        mark === 'work' || (mark === 'lost' && hasK3sFailed(host))
          ? `${name}: ${status}`
          : `${name} is ${status}`,
      ),
    ]
  if (hasFindings) return ['ask', `${name} needs attention.`]
  return ['well', cluster === null ? `${name} is free.` : `${name} is healthy.`]
}

const describeClusterRole = (cluster: ClusterResponse | null, { name }: HostOverview): readonly string[] => {
  const member = cluster?.members.find(({ host }) => host === name)
  if (!cluster || !member) return []
  return [
    `It is ${member.role === 'server' ? 'a server' : 'an agent'} in ${cluster.name}.${member.online ? ` If it died, ${describeFailureImpact(cluster, member)}.` : ''}`,
  ]
}

/** The host screen: the host's status, and what would happen if it failed. */
export const HostScreen = ({ host }: { readonly host: HostOverview }) => {
  const page = usePage()
  const own = page.live.clusters.find(({ name }) => name === host.cluster)
  const details = useQuery(
    'host.read',
    { params: { name: host.name } },
    `${JSON.stringify(host)}${String(Math.floor(page.now / 30_000))}`,
  ).value
  const cluster = useQuery('cluster.read', own ? { params: { name: own.name } } : null, own).value
  const found = [
    ...host.findings.map((message) => ensureFullStop(formatMessage(message))),
    ...useFindingTexts(own?.findings.filter(({ on }) => on.includes(host.name)) ?? [])('fatal', 'asks'),
  ]
  const [mark, sentence] = hostHeadline(page, host, found.length > 0)
  const compare =
    host.state === 'pending' && details
      ? [`Approve it only if the join command printed this fingerprint: \`${details.fingerprint}\``]
      : []
  return (
    <>
      <StatusHeadline
        mark={mark}
        sentence={sentence}
        lines={[...compare, ...found, ...describeClusterRole(cluster, host)]}
      >
        <HostActions host={host} />
      </StatusHeadline>
      {details && <HostDetails host={host} details={details} />}
      <Logs host={host} />
    </>
  )
}
