import type { Cluster as Details, LiveCluster, LiveHost } from '@drover/protocol'
import { isSilent } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { GoingOn, useGoingOn } from '../parts/answer.tsx'
import { Changes } from '../parts/changes.tsx'
import { Findings } from '../parts/findings.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { Facts, Part } from '../parts/part.tsx'
import { Quorum } from '../parts/quorum.tsx'
import { Table } from '../parts/table.tsx'
import { Text, Time } from '../parts/text.tsx'
import { moment } from '../words.ts'
import { Replace } from './host-actions.tsx'

const SinceThen = ({ cluster, since }: { readonly cluster: LiveCluster; readonly since: number }) => {
  const entries = useAnswer('audit.log', { query: { cluster: cluster.name } }, cluster).value?.entries ?? []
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
      <Part title="Since then">
        <Table kind="log" isHeadHidden columns={[['When'], ['What', 5]]} rows={rows} />
      </Part>
    )
  )
}

const Lately = ({ cluster: { name, nextSnapshots, run } }: { readonly cluster: LiveCluster }) => {
  const { now } = usePage()
  const plans = useAnswer(
    'forecast.list',
    { query: { cluster: name, approved: 'yes', limit: '5' } },
    `${String(run?.id)} ${String(run?.state)}`,
  )
  const next = nextSnapshots
    .toSorted((a, b) => a.at - b.at)
    .map(({ host, at }) => `${moment(at, now)} on ${host}`)
  return (
    <>
      {next.length > 0 && (
        <Part title="Scheduled">
          <p>
            <Text>{`Next snapshots: ${next.join('; ')}.`}</Text>
          </p>
        </Part>
      )}
      <Changes title="Changes" plans={plans.value} />
    </>
  )
}

const Addons = ({ details }: { readonly details: Details | null }) =>
  details?.addons !== undefined && (
    <Part title="Add-ons">
      <Facts
        facts={details.addons.map(({ name, ready, said, version }) => [
          name,
          `${ready ? 'ready' : (said ?? 'not ready yet')}${version === null ? '' : `; ${version}`}`,
        ])}
      />
    </Part>
  )

/** The cluster screen: fault tolerance and current activity. */
export const Cluster = ({ cluster }: { readonly cluster: LiveCluster }) => {
  const page = usePage()
  const hosts = page.live.hosts.filter((host) => host.cluster === cluster.name)
  const servers = hosts.filter(({ role }) => role === 'server')
  const details = useAnswer('cluster.read', { params: { name: cluster.name } }, cluster).value
  const isDown = (host: LiveHost): boolean =>
    isSilent(host, page.live, page.now) && host.others.reached === false
  const [[down], notes] = [servers.filter(isDown), cluster.findings.filter(({ level }) => level === 'note')]
  return (
    <>
      <GoingOn all={useGoingOn(cluster.name)}>
        {down !== undefined && cluster.run === null && <Replace host={down} />}
      </GoingOn>
      {cluster.votes.of > 0 && (
        <Part title="Data">
          <Quorum cluster={cluster} servers={servers} details={details} />
        </Part>
      )}
      <Part title="Hosts">
        <HostTable hosts={hosts} />
      </Part>
      <Addons details={details} />
      {notes.length > 0 && (
        <Part title="Good to know">
          <Findings findings={notes} />
        </Part>
      )}
      {down === undefined ? (
        <Lately cluster={cluster} />
      ) : (
        <SinceThen cluster={cluster} since={down.silentSince ?? 0} />
      )}
    </>
  )
}
