import type { HostOverview } from '@drover/protocol'
import { pluralize, hasK3sFailed } from '@drover/protocol/summary'
import { compareHosts } from '../host-differences.ts'
import { type PageContextValue, usePage } from '../live/page-context.ts'
import { StatusHeadline } from '../parts/headline.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { Section } from '../parts/section.tsx'

const STATE_FILTERS = new Map<string, (host: HostOverview) => boolean>([
  ['silent', ({ silentSince }) => silentSince !== null],
  [
    'failed',
    (host) => hasK3sFailed(host) || host.others.reached === false || host.others.node === 'notReady',
  ],
  ['pending', ({ state }) => state === 'pending'],
])

const filterHosts = (
  { live: { hosts }, now }: PageContextValue,
  key: string | null,
): readonly HostOverview[] => {
  const is = key === null ? () => true : STATE_FILTERS.get(key)
  return is === undefined
    ? (compareHosts(hosts, now).rest.find((one) => one.key === key)?.hosts ?? [])
    : hosts.filter(is)
}

/** The filterable host list that every host count on the page links to. */
export const HostListScreen = () => {
  const page = usePage()
  const { cluster, differs = null, via, q = '' } = Object.fromEntries(page.place.query)
  const hosts = filterHosts(page, differs).filter(
    (host) =>
      (cluster ?? host.cluster) === host.cluster &&
      (via ?? host.via) === host.via &&
      `${host.name} ${host.ip}`.includes(q),
  )
  const which = [
    cluster && ` in ${cluster}`,
    via && ` behind ${via}`,
    q && ` with "${q}"`,
    differs && `: ${differs === 'silent' ? 'unreachable' : differs.replace(':', ' ')}`,
  ]
  return (
    <>
      <StatusHeadline sentence={`${pluralize(hosts.length, 'host')}${which.join('')}.`}>
        {hosts.length < page.live.hosts.length && (
          <p>
            <a href="/hosts">All {page.live.hosts.length}</a>
          </p>
        )}
      </StatusHeadline>
      {hosts.length > 0 && (
        <Section title="Hosts">
          <HostTable hosts={hosts} isExpanded />
        </Section>
      )}
    </>
  )
}
