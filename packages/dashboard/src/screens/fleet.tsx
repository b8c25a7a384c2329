import { useEffect, useMemo, useState } from 'preact/hooks'
import type { LiveCluster, LiveHost } from '@drover/protocol'
import { type Answer as Told, byName, canLose, count, heardOf, isSilent, spareOf } from '@drover/protocol/say'
import { differences } from '../differences.ts'
import { type Page, useAnswer, usePage } from '../live/page.ts'
import { useRight } from '../parts/act.tsx'
import { GoingOn, useGoingOn } from '../parts/answer.tsx'
import { Findings } from '../parts/findings.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { Part } from '../parts/part.tsx'
import { Votes } from '../parts/quorum.tsx'
import { type Row, Table } from '../parts/table.tsx'
import { Names, Text } from '../parts/text.tsx'
import { moment } from '../words.ts'

const MOST = { hosts: 12, clusters: 20, differences: 8 } as const

const statusOf = ({ run, pending }: LiveCluster): string => {
  if (run !== null) return run.state === 'asking' ? 'asks you' : run.state
  return pending === null ? 'idle' : 'waiting for approval'
}

const clusterRow = ({ live, now }: Page, cluster: LiveCluster, hosts: readonly LiveHost[]): Row => {
  const { name, votes, restorePoint } = cluster
  const [away, status] = [hosts.filter((host) => isSilent(host, live, now)), statusOf(cluster)]
  const down = away.filter((host) => heardOf(host) === 'down').length
  const some = [
    down > 0 && `${String(down)} down`,
    away.length > down && `${String(away.length - down)} silent`,
  ]
  const counted = [count(hosts.length, 'host'), ...some].filter(Boolean).join(', ')
  const bears =
    away.length === hosts.length
      ? 'not known'
      : spareOf(cluster) < 0
        ? "can't accept writes"
        : canLose(spareOf(cluster))
  const point = restorePoint === null ? 'none' : moment(restorePoint, now)
  return {
    key: name,
    from: [cluster, counted, point],
    cells: () => [
      <a href={`/c/${name}`}>{name}</a>,
      [<Votes {...votes} />, votes.of === 0 ? 'none yet' : bears],
      counted,
      [<span class="narrow">restore point </span>, point],
      <span class={status === 'idle' ? 'soft' : undefined}>{status}</span>,
    ],
  }
}

const Clusters = ({ told }: { readonly told: readonly Told[] }) => {
  const page = usePage()
  const [{ clusters, hosts }, [isOpen, setOpen]] = [page.live, useState(false)]
  const ranks = new Map(told.map(({ cluster }, at) => [cluster, at] as const).toReversed())
  const rankOf = ({ name }: LiveCluster): number => ranks.get(name) ?? told.length
  const members = useMemo(() => Map.groupBy(hosts, ({ cluster }) => cluster), [hosts])
  const shown = clusters.filter(({ name }) => isOpen || clusters.length <= MOST.clusters || ranks.has(name))
  const rows = shown
    .toSorted((a, b) => rankOf(a) - rankOf(b) || byName(a.name, b.name))
    .map((cluster) => clusterRow(page, cluster, members.get(cluster.name) ?? []))
  return (
    <Part title="Clusters">
      {rows.length > 0 && (
        <Table
          columns={[['Cluster'], ['Servers', 2], ['Hosts'], ['Restore point'], ['Status']]}
          rows={rows}
        />
      )}
      {clusters.length > MOST.clusters && (
        <p>
          <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide idle clusters' : `Show ${count(clusters.length - shown.length, 'idle cluster')}`}
          </button>
        </p>
      )}
    </Part>
  )
}

const Differences = () => {
  const { live, now } = usePage()
  const { usual, alike, rest } = useMemo(
    () => differences(live.hosts, now),
    [live.hosts, Math.floor(now / 60_000)],
  )
  const rows = rest.slice(0, MOST.differences).map(({ key, what, means, hosts }) => ({
    key,
    cells: () => [
      what,
      <Names hosts={hosts.map(({ name }) => name)} all={`/hosts?differs=${encodeURIComponent(key)}`} />,
      <Text>{means}</Text>,
    ],
  }))
  return (
    <>
      <p>
        <a href="/hosts">{count(live.hosts.length, 'host')}</a>, {rest.length === 0 ? 'all' : alike} of them
        alike: {usual.join(', ')}.{rest.length > 0 && ' The rest:'}
      </p>
      {rest.length > 0 && (
        <Table columns={[['Difference'], ['Hosts', 2], ['What it means', 3]]} rows={rows} />
      )}
    </>
  )
}

const FirstSteps = () => (
  <Part title="Next">
    <ol class="items">
      <li>You run an install line on each machine, and it appears here within seconds.</li>
      <li>You describe the cluster in a few lines: which hosts, which k3s version.</li>
      <li>Drover shows you every step, file and unit. Nothing happens until you approve.</li>
    </ol>
  </Part>
)

const Below = ({ told }: { readonly told: readonly Told[] }) => {
  const {
    live: { clusters, hosts },
    session,
    now,
  } = usePage()
  const own =
    useAnswer('finding.list', session.cluster === null ? { query: {} } : null, Math.floor(now / 15_000))
      .value ?? []
  return (
    <>
      {own.length > 0 && (
        <Part title="Coordinator">
          <Findings findings={own} />
        </Part>
      )}
      {clusters.length > 0 && <Clusters told={told} />}
      {hosts.length === 0 ? (
        <FirstSteps />
      ) : (
        <Part title="Hosts">{hosts.length > MOST.hosts ? <Differences /> : <HostTable hosts={hosts} />}</Part>
      )}
    </>
  )
}

/**
 * The home screen, which shows what needs attention and where. The headline renders first, without waiting
 * for the tables below it.
 */
export const Fleet = () => {
  const page = usePage()
  const [{ clusters, hosts }, told, mayAdd] = [page.live, useGoingOn(), useRight('operate')]
  const [isWhole, setWhole] = useState(!page.isFirst)
  useEffect(() => setWhole(true), [])
  const [path, text] = hosts.length === 0 ? ['/add', 'Add hosts'] : ['/new', 'Describe a cluster']
  return (
    <>
      <GoingOn all={told}>
        {clusters.length === 0 && mayAdd && (
          <a class="button first" href={path}>
            {text}
          </a>
        )}
      </GoingOn>
      {isWhole && <Below told={told} />}
    </>
  )
}
