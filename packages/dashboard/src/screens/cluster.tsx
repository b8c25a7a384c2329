import type { ClusterResponse as Details, ClusterOverview, HostOverview } from '@drover/protocol'
import { isHostUnreachable } from '@drover/protocol/summary'
import { useQuery, usePage } from '../live/page-context.ts'
import { SummaryList, useSummaries } from '../parts/headline.tsx'
import { PlanHistory } from '../parts/plan-history.tsx'
import { Conditions } from '../parts/conditions.tsx'
import { Findings } from '../parts/findings.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { DefinitionList, Section } from '../parts/section.tsx'
import { QuorumDiagram } from '../parts/quorum.tsx'
import { Table } from '../parts/table.tsx'
import { FormattedText, Time } from '../parts/text.tsx'
import { formatDateTime } from '../format.ts'
import { ReplaceHostButton } from './host-actions.tsx'

const EventsSince = ({ cluster, since }: { readonly cluster: ClusterOverview; readonly since: number }) => {
  const entries = useQuery('audit.log', { query: { cluster: cluster.name } }, cluster).value?.entries ?? []
  const rows = entries
    .filter(({ at }) => at >= since)
    .slice(0, 12)
    .toReversed()
    .map(({ id, at, who, text }) => ({
      key: id,
      cells: () => [<Time at={at} as="seconds" />, who === null ? text : `${who}: ${text}`],
    }))
  return (
    rows.length > 0 && (
      <Section title="Since then">
        <Table kind="log" isHeadHidden columns={[['When'], ['What', 5]]} rows={rows} />
      </Section>
    )
  )
}

const ScheduleAndHistory = ({
  cluster: { name, nextSnapshots, run },
}: {
  readonly cluster: ClusterOverview
}) => {
  const { now } = usePage()
  const plans = useQuery(
    'forecast.list',
    { query: { cluster: name, approved: 'yes', limit: '5' } },
    `${String(run?.id)} ${String(run?.state)}`,
  )
  const next = nextSnapshots
    .toSorted((a, b) => a.at - b.at)
    .map(({ host, at }) => `${formatDateTime(at, now)} on ${host}`)
  return (
    <>
      {next.length > 0 && (
        <Section title="Scheduled">
          <p>
            <FormattedText>{`Next snapshots: ${next.join('; ')}.`}</FormattedText>
          </p>
        </Section>
      )}
      <PlanHistory title="Changes" plans={plans.value} />
    </>
  )
}

const Addons = ({ details }: { readonly details: Details | null }) =>
  details?.addons !== undefined && (
    <Section title="Add-ons">
      <DefinitionList
        facts={details.addons.map(({ name, ready, said: message, version }) => [
          name,
          `${ready ? 'ready' : (message ?? 'not ready yet')}${version === null ? '' : `; ${version}`}`,
        ])}
      />
    </Section>
  )

/** The cluster screen: fault tolerance and current activity. */
export const ClusterScreen = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const page = usePage()
  const hosts = page.live.hosts.filter((host) => host.cluster === cluster.name)
  const servers = hosts.filter(({ role }) => role === 'server')
  const details = useQuery('cluster.read', { params: { name: cluster.name } }, cluster).value
  const isDown = (host: HostOverview): boolean =>
    isHostUnreachable(host, page.live, page.now) && host.others.reached === false
  const [[down], notes] = [servers.filter(isDown), cluster.findings.filter(({ level }) => level === 'note')]
  return (
    <>
      <SummaryList all={useSummaries(cluster.name)}>
        {down !== undefined && cluster.run === null && <ReplaceHostButton host={down} />}
      </SummaryList>
      <Conditions cluster={cluster} />
      {cluster.votes.of > 0 && (
        <Section title={cluster.datastore === 'etcd' ? 'etcd' : 'SQLite'}>
          <QuorumDiagram cluster={cluster} servers={servers} details={details} />
        </Section>
      )}
      <Section title="Hosts">
        <HostTable hosts={hosts} />
      </Section>
      <Addons details={details} />
      {notes.length > 0 && (
        <Section title="Notes">
          <Findings findings={notes} />
        </Section>
      )}
      {down === undefined ? (
        <ScheduleAndHistory cluster={cluster} />
      ) : (
        <EventsSince cluster={cluster} since={down.silentSince ?? 0} />
      )}
    </>
  )
}
