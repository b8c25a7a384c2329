import { useMemo, useRef } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { type Read, usePage, useSectionQuery } from '../live/page-context.ts'
import { type Gauge, totalUsage, type UsageByHost } from '../usage.ts'

export const RESOURCES = ['CPU', 'Memory', 'Disk'] as const

const REFRESH_MS = 15_000
/** A gauge changes its colour at this percentage. */
const HIGH_PERCENT = 90

/** Loads the usage of the hosts that match, unless the query is null. It isn't refreshed in a hidden tab. */
export const useUsage = (
  query: Readonly<Partial<Record<'cluster' | 'host' | 'name', string>>> | null,
): { readonly usages: UsageByHost; readonly read: Read } => {
  const { now } = usePage()
  const tick = useRef(0)
  if (!document.hidden) tick.current = Math.floor(now / REFRESH_MS)
  const read = useSectionQuery('usage.list', query && { query }, tick.current)
  const { value } = read
  return { usages: useMemo(() => new Map(value?.map(({ host, usage }) => [host, usage])), [value]), read }
}

const Meter = ({ percent, capacity }: Gauge) => (
  <span class={percent < HIGH_PERCENT ? 'meter' : 'meter ask'} style={{ '--used': `${String(percent)}%` }}>
    {percent}% <span class="soft">of {capacity}</span>
  </span>
)

/**
 * Returns a meter for each of {@link RESOURCES}, showing the hosts' combined usage. The meters are empty while
 * the usage is loading.
 */
export const usageMeters = (hosts: readonly HostOverview[], usages: UsageByHost) => {
  const { gauges } = totalUsage(hosts, usages)
  return RESOURCES.map((_, at) => {
    const gauge = gauges[at]
    return gauge ? (
      <Meter {...gauge} />
    ) : (
      hosts.some(({ name }) => usages.has(name)) && <span class="soft">unknown</span>
    )
  })
}

/** The meters as entries of a definition list. */
export const usageFacts = (hosts: readonly HostOverview[], usages: UsageByHost) => {
  const meters = usageMeters(hosts, usages)
  return RESOURCES.map((name, at) => [name, meters[at] || '…'] as const)
}
