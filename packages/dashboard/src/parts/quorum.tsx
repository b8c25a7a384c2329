import type { ClusterResponse, ClusterOverview, HostOverview } from '@drover/protocol'
import {
  compareNames,
  formatFaultTolerance,
  describeFailureImpact,
  formatDuration,
  isHostDown,
  clusterFaultTolerance,
} from '@drover/protocol/summary'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { usePage, useSectionQuery } from '../live/page-context.ts'
import { withQuery } from '../page-location.ts'
import { ReadError } from './read-error.tsx'
import { Paragraphs, Paragraph } from './text.tsx'

const SLIDE_DURATION_MS = 120

/**
 * Returns a ref for an element whose buttons slide to their new positions when `cause` changes. Respects
 * prefers-reduced-motion.
 */
const useSlide = (cause: unknown) => {
  const parent = useRef<HTMLDivElement>(null)
  const places = useRef(new WeakMap<Element, number>()).current
  useLayoutEffect(() => {
    const mayMove = !matchMedia('(prefers-reduced-motion: reduce)').matches
    for (const child of parent.current?.querySelectorAll('button') ?? []) {
      const by = (places.get(child) ?? child.offsetLeft) - child.offsetLeft
      places.set(child, child.offsetLeft)
      if (by !== 0 && mayMove) child.animate({ translate: [`${String(by)}px`, '0'] }, SLIDE_DURATION_MS)
    }
  }, [cause])
  return parent
}

/** A compact quorum indicator for table cells, with one small bar per server. */
export const QuorumBars = ({ of, up }: { readonly of: number; readonly up: number }) => (
  <span class="votes" aria-hidden="true">
    {Array.from({ length: of }, (_, at) => (
      <i class={at < up ? undefined : 'gone'} />
    ))}
  </span>
)

type Props = {
  readonly cluster: ClusterOverview
  readonly servers: readonly HostOverview[]
  readonly details: ClusterResponse | null
}

const isLost = ({ others, k3s, silentSince }: HostOverview): boolean =>
  others.reached === false || (silentSince === null && (k3s === 'failed' || k3s === 'stopped'))

const LostVoter = ({ host }: { readonly host: HostOverview }) => {
  const { live, now } = usePage()
  const { name, silentSince } = host
  // The coordinator doesn't know when a host was lost before its own start.
  const since = (at: number): string => (at < live.startedAt ? '' : ` for ${formatDuration(now - at)}`)
  const how =
    silentSince === null ? 'not voting' : `${isHostDown(host) ? 'down' : 'unreachable'}${since(silentSince)}`
  return (
    <p class="voter gone">
      <span>
        <b>{name}</b> <span class="lost">{how}</span>
      </span>
    </p>
  )
}

const Brackets = ({ cluster, spare }: { readonly cluster: ClusterOverview; readonly spare: number }) => {
  const { of, needed } = cluster.votes
  return (
    <>
      <p class="span" style={{ gridColumn: `1 / span ${String(needed)}` }}>
        {of === 1
          ? 'has all the data; no other server has a copy'
          : `${String(needed)} must agree on every write`}
      </p>
      {spare > 0 && (
        <p class="span" style={{ gridColumn: `span ${String(spare)}` }}>
          {formatFaultTolerance(spare)}
        </p>
      )}
    </>
  )
}

/** Shows what a host's loss would do to the coordinator, the workloads and their data. */
const WhatIfLines = ({ cluster, host }: { readonly cluster: string; readonly host: string }) => {
  const read = useSectionQuery('what-if.read', { params: { name: cluster }, query: { host } })
  return read.refusal === null ? (
    <Paragraphs lines={read.value?.hosts[0]?.lines ?? ['Loading…']} />
  ) : (
    <ReadError of={read} />
  )
}

/** Shows the cluster's etcd members. Pressing a server explains what would happen if it failed. */
export const QuorumDiagram = ({ cluster, servers, details }: Props) => {
  const { place, url, go } = usePage()
  const all = servers.filter(({ k3s }) => k3s !== null).toSorted((a, b) => compareNames(a.name, b.name))
  const voters = all.filter(({ member }) => member !== 'learner')
  const up = voters.filter((host) => !isLost(host))
  const pressed = details?.members.find(
    ({ host }) => host === place.query.get('if') && up.some(({ name }) => name === host),
  )
  const slide = useSlide(pressed?.host)
  return (
    <div
      ref={slide}
      class="quorum"
      role="group"
      aria-label="What if a server died?"
      style={{ '--of': all.length }}
    >
      {up.map(({ name, leads }) => (
        <button
          key={name}
          class="voter"
          aria-pressed={name === pressed?.host}
          onClick={() => go(withQuery(url, 'if', name === pressed?.host ? null : name), true)}
        >
          <span>
            <b>{name}</b> {leads && voters.length > 1 && <i>leader</i>}
          </span>
        </button>
      ))}
      {voters.filter(isLost).map((host) => (
        <LostVoter host={host} />
      ))}
      {all.map(
        ({ name, member }) =>
          member === 'learner' && (
            <p class="voter learner">
              <span>
                <b>{name}</b> copying the data, not a voter yet
              </span>
            </p>
          ),
      )}
      <Brackets cluster={cluster} spare={clusterFaultTolerance(cluster) - (pressed === undefined ? 0 : 1)} />
      <div class={pressed === undefined ? 'then soft' : 'then'} aria-live="polite">
        <Paragraph>
          {details && pressed
            ? `If ${pressed.host} died, ${describeFailureImpact(details, pressed)}.`
            : 'Press a server to simulate losing it.'}
        </Paragraph>
        {pressed && <WhatIfLines cluster={cluster.name} host={pressed.host} />}
      </div>
    </div>
  )
}
