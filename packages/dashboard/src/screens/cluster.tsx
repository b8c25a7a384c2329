import type { ClusterResponse as Details, ClusterOverview, HostOverview } from '@drover/protocol'
import { formatClusterVersion, isHostUnreachable } from '@drover/protocol/summary'
import { type Read, useQuery, usePage, useSectionQuery } from '../live/page-context.ts'
import { useHasPermission } from '../parts/action-button.tsx'
import { SummaryList, useSummaries } from '../parts/headline.tsx'
import { PlanHistory } from '../parts/plan-history.tsx'
import { Conditions } from '../parts/conditions.tsx'
import { FindingSection } from '../parts/findings.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { DefinitionList, Section } from '../parts/section.tsx'
import { QuorumDiagram } from '../parts/quorum.tsx'
import { ReadError } from '../parts/read-error.tsx'
import { TableSection } from '../parts/table.tsx'
import { FormattedText, Time, Paragraph } from '../parts/text.tsx'
import { usageFacts, useUsage } from '../parts/usage.tsx'
import { Workloads } from '../parts/workloads.tsx'
import { formatDateTime, formatReadyCount } from '../format.ts'
import { totalUsage, type UsageByHost } from '../usage.ts'
import { ReplaceHostButton } from './host-actions.tsx'
import { ClusterMaintenance } from './maintenance.tsx'

const EventsSince = ({ cluster, since }: { readonly cluster: ClusterOverview; readonly since: number }) => {
  const read = useSectionQuery('audit.log', { query: { cluster: cluster.name } }, cluster)
  const rows = (read.value?.entries ?? [])
    .filter(({ at }) => at >= since)
    .slice(0, 12)
    .toReversed()
    .map(({ id, at, who, text, does }) => ({
      key: id,
      cells: () => [
        <Time at={at} as="seconds" />,
        <FormattedText>
          {who === null ? text : `${who}: ${text}${does === undefined ? '' : `, which ${does}`}`}
        </FormattedText>,
      ],
    }))
  return (
    <TableSection
      title="Since then"
      read={read}
      kind="log"
      isHeadHidden
      columns={[['When'], ['What', 5]]}
      rows={rows}
    />
  )
}

const ScheduleAndHistory = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const { now } = usePage()
  const next = cluster.nextSnapshots
    .toSorted((a, b) => a.at - b.at)
    .map(({ host, at }) => `${formatDateTime(at, now)} on ${host}`)
  return (
    <>
      {next.length > 0 && (
        <Section title="Scheduled">
          <Paragraph>{`Next snapshots: ${next.join('; ')}.`}</Paragraph>
        </Section>
      )}
      <PlanHistory title="Changes" cluster={cluster} limit={5} />
    </>
  )
}

const Addons = ({ details }: { readonly details: Details | null }) =>
  details?.addons !== undefined && (
    <Section title="Add-ons">
      <DefinitionList
        facts={details.addons.map(({ name, ready, said: message, version, managed }) => [
          name,
          managed === false
            ? 'handed over'
            : `${ready ? 'ready' : (message ?? 'not ready yet')}${version === null ? '' : `; ${version}`}`,
        ])}
      />
    </Section>
  )

type OverviewProps = {
  readonly cluster: ClusterOverview
  readonly hosts: readonly HostOverview[]
  readonly usages: UsageByHost
  readonly read: Read
}

const Overview = ({ cluster: { name, version, apiEndpoint }, hosts, usages, read }: OverviewProps) => {
  const { known } = totalUsage(hosts, usages)
  const k3s = [
    formatClusterVersion(hosts, version),
    useHasPermission('operate') && [' · ', <a href={`/c/${name}/upgrade`}>Upgrade…</a>],
  ]
  return (
    <Section title="Overview">
      <div class="columns">
        <DefinitionList
          facts={[
            ['k3s', k3s],
            ['API address', apiEndpoint],
            ['Nodes', formatReadyCount(hosts)],
          ]}
        />
        <DefinitionList facts={usageFacts(hosts, usages)} />
      </div>
      <ReadError of={read} />
      {known > 0 && known < hosts.length && (
        <p class="soft">
          Usage is known for {known} of {hosts.length} hosts.
        </p>
      )}
    </Section>
  )
}

/** The cluster screen: fault tolerance and current activity. */
export const ClusterScreen = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const page = usePage()
  const hosts = page.live.hosts.filter((host) => host.cluster === cluster.name)
  const servers = hosts.filter(({ role }) => role === 'server')
  const details = useQuery('cluster.read', { params: { name: cluster.name } }, cluster).value
  const { usages, read } = useUsage({ cluster: cluster.name })
  const isDown = (host: HostOverview): boolean =>
    isHostUnreachable(host, page.live, page.now) && host.others.reached === false
  const [down] = servers.filter(isDown)
  const lost = cluster.ifLost?.hosts[0]
  const notes = cluster.findings.filter(({ level }) => level === 'note')
  return (
    <>
      <SummaryList all={useSummaries(cluster.name)}>
        {lost && cluster.run === null && <ReplaceHostButton cluster={cluster.name} lost={[lost]} />}
      </SummaryList>
      <Overview cluster={cluster} hosts={hosts} usages={usages} read={read} />
      {cluster.votes.of > 0 && (
        <Section title={cluster.datastore === 'etcd' ? 'etcd' : 'SQLite'}>
          {cluster.votes.unknown ? (
            <p>Its state is unknown: too few servers have reported recently.</p>
          ) : (
            <QuorumDiagram cluster={cluster} servers={servers} details={details} />
          )}
        </Section>
      )}
      <Section title="Hosts">
        <HostTable hosts={hosts} usages={usages} />
      </Section>
      <Workloads name={cluster.name} />
      <ClusterMaintenance name={cluster.name} hosts={hosts} />
      <Conditions cluster={cluster} />
      <Addons details={details} />
      <FindingSection title="Notes" of={notes} />
      {down === undefined ? (
        <ScheduleAndHistory cluster={cluster} />
      ) : (
        <EventsSince cluster={cluster} since={down.silentSince ?? 0} />
      )}
    </>
  )
}
