import { useEffect, useMemo, useState } from 'preact/hooks'
import type { ClusterOverview, HostOverview } from '@drover/protocol'
import {
  type Summary,
  compareNames,
  formatClusterVersion,
  formatFaultTolerance,
  pluralize,
  isHostDown,
  isHostUnreachable,
  clusterFaultTolerance,
} from '@drover/protocol/summary'
import { compareHosts } from '../host-differences.ts'
import { type PageContextValue, useSectionQuery, usePage, usePollingRound } from '../live/page-context.ts'
import { useHasPermission } from '../parts/action-button.tsx'
import { BackupSection, useBackupStatus } from '../parts/backup-status.tsx'
import { SummaryList, useSummaries } from '../parts/headline.tsx'
import { FindingSection } from '../parts/findings.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { Section } from '../parts/section.tsx'
import { QuorumBars } from '../parts/quorum.tsx'
import { type TableRow, Table } from '../parts/table.tsx'
import { HostLinks, FormattedText } from '../parts/text.tsx'
import { RESOURCES, usageMeters } from '../parts/usage.tsx'
import { formatDateTime, formatReadyCount } from '../format.ts'
import type { UsageByHost } from '../usage.ts'
import { usePagedRows } from '../parts/paged-rows.tsx'

const DISPLAY_LIMITS = { hosts: 12, clusters: 20, differences: 8 } as const

const statusOf = ({ run, pending }: ClusterOverview): string => {
  if (run !== null) return run.state === 'asking' ? 'needs attention' : run.state
  return pending === null ? '' : 'waiting for approval'
}

const toleranceOf = ({ votes }: ClusterOverview) => {
  if (votes.of === 0) return 'none yet'
  if (votes.unknown) return 'unknown'
  const spare = clusterFaultTolerance({ votes })
  return [<QuorumBars {...votes} />, spare < 0 ? "can't accept writes" : formatFaultTolerance(spare)]
}

const clusterRow = (
  { live, now }: PageContextValue,
  cluster: ClusterOverview,
  { hosts, usages }: { readonly hosts: readonly HostOverview[]; readonly usages: UsageByHost },
): TableRow => {
  const { name, restorePoint, version, apiEndpoint } = cluster
  const offline = hosts.filter((host) => isHostUnreachable(host, live, now))
  const status = statusOf(cluster)
  const down = offline.filter(isHostDown).length
  const some = [
    down > 0 && `${String(down)} down`,
    offline.length > down && `${String(offline.length - down)} unreachable`,
  ]
  const counted = [formatReadyCount(hosts), ...some].filter(Boolean).join(', ')
  const point = restorePoint === null ? 'none' : formatDateTime(restorePoint, now)
  return {
    key: name,
    from: [cluster, formatClusterVersion(hosts, version), counted, point, usages],
    cells: () => [
      <a href={`/c/${name}`}>{name}</a>,
      toleranceOf(cluster),
      counted,
      ...usageMeters(hosts, usages),
      point,
      [
        <span class="soft">
          {[`k3s ${formatClusterVersion(hosts, version)}`, apiEndpoint].filter(Boolean).join(' · ')}
        </span>,
        status && [' · ', <b>{status}</b>],
      ],
    ],
  }
}

const CLUSTER_COLUMNS = ['Cluster', 'Servers', 'Nodes', ...RESOURCES, 'Restore point', 'Details'].map(
  (name) => [name] as const,
)

const Clusters = ({ summaries }: { readonly summaries: readonly Summary[] }) => {
  const page = usePage()
  const { clusters, hosts } = page.live
  const [isOpen, setOpen] = useState(false)
  const ranks = new Map(summaries.map(({ cluster }, at) => [cluster, at] as const).toReversed())
  const rankOf = ({ name }: ClusterOverview): number => ranks.get(name) ?? summaries.length
  const members = useMemo(() => Map.groupBy(hosts, ({ cluster }) => cluster), [hosts])
  const listed = clusters.filter(
    ({ name }) => isOpen || clusters.length <= DISPLAY_LIMITS.clusters || ranks.has(name),
  )
  const sorted = listed.toSorted((a, b) => rankOf(a) - rankOf(b) || compareNames(a.name, b.name))
  const { shown, usages, footer } = usePagedRows(sorted)
  const rows = shown.map((cluster) =>
    clusterRow(page, cluster, { hosts: members.get(cluster.name) ?? [], usages }),
  )
  return (
    <Section title="Clusters">
      {rows.length > 0 && <Table kind="clusters" columns={CLUSTER_COLUMNS} rows={rows} />}
      {footer}
      {clusters.length > DISPLAY_LIMITS.clusters && (
        <p>
          <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen
              ? 'Hide idle clusters'
              : `Show ${pluralize(clusters.length - listed.length, 'idle cluster')}`}
          </button>
        </p>
      )}
    </Section>
  )
}

const Differences = () => {
  const { live, now } = usePage()
  const { usual, alike, rest } = useMemo(
    () => compareHosts(live.hosts, now),
    [live.hosts, Math.floor(now / 60_000)],
  )
  const rows = rest.slice(0, DISPLAY_LIMITS.differences).map(({ key, what, explanation, hosts }) => ({
    key,
    cells: () => [
      what,
      <HostLinks hosts={hosts.map(({ name }) => name)} all={`/hosts?differs=${encodeURIComponent(key)}`} />,
      <FormattedText>{explanation}</FormattedText>,
    ],
  }))
  return (
    <>
      <p>
        <a href="/hosts">{pluralize(live.hosts.length, 'host')}</a>, {rest.length === 0 ? 'all' : alike} of
        them alike: {usual.join(', ')}.{rest.length > 0 && ' The rest:'}
      </p>
      {rest.length > 0 && (
        <Table columns={[['Difference'], ['Hosts', 2], ['What it means', 3]]} rows={rows} />
      )}
    </>
  )
}

const FirstSteps = () => (
  <Section title="Next">
    <ol class="items">
      <li>You run a join command on each machine, and it appears here within seconds.</li>
      <li>You describe the cluster in a few lines: which hosts, which k3s version.</li>
      <li>Drover shows you every step, file and unit. Nothing happens until you approve.</li>
    </ol>
  </Section>
)

const FleetDetails = ({ summaries }: { readonly summaries: readonly Summary[] }) => {
  const { live, session } = usePage()
  const { clusters, hosts } = live
  const own = useSectionQuery(
    'finding.list',
    session.cluster === null ? { query: {} } : null,
    usePollingRound(15_000),
  )
  const backups = useBackupStatus(
    session.cluster === null && hosts.length > 0 ? { only: 'coordinator' } : null,
  )
  return (
    <>
      <FindingSection title="Coordinator" of={own.value ?? []} read={own} />
      {clusters.length > 0 && <Clusters summaries={summaries} />}
      {hosts.length === 0 ? (
        <FirstSteps />
      ) : (
        <Section title="Hosts">
          {hosts.length > DISPLAY_LIMITS.hosts ? <Differences /> : <HostTable hosts={hosts} />}
        </Section>
      )}
      <BackupSection title="Coordinator backups" read={backups} />
    </>
  )
}

/**
 * The home screen, which shows what needs attention and where. The headline renders first, without waiting
 * for the tables below it.
 */
export const FleetScreen = () => {
  const page = usePage()
  const { clusters, hosts } = page.live
  const summaries = useSummaries()
  const mayAdd = useHasPermission('operate')
  const [showDetails, setShowDetails] = useState(!page.isFirst)
  useEffect(() => setShowDetails(true), [])
  const [path, text] = hosts.length === 0 ? ['/add', 'Add hosts'] : ['/new', 'Describe a cluster']
  return (
    <>
      <SummaryList all={summaries}>
        {clusters.length === 0 && mayAdd && (
          <a class="button first" href={path}>
            {text}
          </a>
        )}
      </SummaryList>
      {showDetails && <FleetDetails summaries={summaries} />}
    </>
  )
}
