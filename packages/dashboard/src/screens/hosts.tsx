import type { LiveHost } from '@drover/protocol'
import { count, hasFailed } from '@drover/protocol/say'
import { differences } from '../differences.ts'
import { type Page, usePage } from '../live/page.ts'
import { Answer } from '../parts/answer.tsx'
import { HostTable } from '../parts/host-table.tsx'
import { Part } from '../parts/part.tsx'

const STATES = new Map<string, (host: LiveHost) => boolean>([
  ['silent', ({ silentSince }) => silentSince !== null],
  ['failed', (host) => hasFailed(host) || host.others.reached === false || host.others.node === 'notReady'],
  ['pending', ({ state }) => state === 'pending'],
])

const differing = ({ live: { hosts }, now }: Page, key: string | null): readonly LiveHost[] => {
  const is = key === null ? () => true : STATES.get(key)
  return is === undefined
    ? (differences(hosts, now).rest.find((one) => one.key === key)?.hosts ?? [])
    : hosts.filter(is)
}

/** The filterable host list that every host count on the page links to. */
export const Hosts = () => {
  const page = usePage()
  const { cluster, differs = null, via, q = '' } = Object.fromEntries(page.place.query)
  const hosts = differing(page, differs).filter(
    (host) =>
      (cluster ?? host.cluster) === host.cluster &&
      (via ?? host.via) === host.via &&
      `${host.name} ${host.ip}`.includes(q),
  )
  const which = [
    cluster && ` in ${cluster}`,
    via && ` behind ${via}`,
    q && ` with "${q}"`,
    differs && `: ${differs.replace(':', ' ')}`,
  ]
  return (
    <>
      <Answer sentence={`${count(hosts.length, 'host')}${which.join('')}.`}>
        {hosts.length < page.live.hosts.length && (
          <p>
            <a href="/hosts">All {page.live.hosts.length}</a>
          </p>
        )}
      </Answer>
      {hosts.length > 0 && (
        <Part title="Hosts">
          <HostTable hosts={hosts} isWhole />
        </Part>
      )}
    </>
  )
}
