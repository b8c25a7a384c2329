import type { ClusterOverview } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { createBackupStatusReader } from '../backup-status/backup-status.ts'
import type { ClusterHealth } from '../cluster-health.ts'
import { type OverviewDeps, overviewFeedOf } from '../overview/feed.ts'
import { isSteadyView } from '../status/cached-clusters.ts'
import { GAUGES } from './gauges.ts'
import type { Labels, MeasuredCluster, Sample, Source } from './measure.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'

const CHARACTERS_TO_ESCAPE = /[\\"\n]/g

const escapeLabel = (value: string): string =>
  value.replaceAll(CHARACTERS_TO_ESCAPE, (character) => (character === '\n' ? '\\n' : `\\${character}`))

const formatValue = (value: number): string =>
  Number.isFinite(value) ? String(value) : String(value).replace(/^I/, '+I').replace('Infinity', 'Inf')

const formatLabels = (labels: Labels): string => {
  let text = ''
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escapeLabel(labels[name] ?? '')}"`
  return text === '' ? '' : `${text}}`
}

/** A gauge's lines of text, or a function that renders them if a value depends on the time. */
type Lines = string | ((now: number) => string)

/**
 * Formats samples as Prometheus text. Prometheus refuses two samples with the same labels, so only the last
 * is kept.
 */
export const formatSamples = (name: string, samples: readonly Sample[]): Lines => {
  const unique = [...new Map(samples.map(([labels, value]) => [formatLabels(labels), value]))]
  const format = (now: number): string =>
    unique
      .map(([labels, value]) =>
        [name, labels, ' ', formatValue(typeof value === 'number' ? value : value(now)), '\n'].join(''),
      )
      .join('')
  return unique.every(([, value]) => typeof value === 'number') ? format(0) : format
}

const textAt = (lines: Lines, now: number): string => (typeof lines === 'string' ? lines : lines(now))

const ALL_GAUGES = Object.entries(GAUGES)

const measureAll = (source: Source): readonly Lines[] =>
  ALL_GAUGES.map(([name, [, measure]]) => formatSamples(name, measure(source)))

/**
 * Caches the lines of a large fleet's steady clusters, for as long as each cluster's health evaluation is
 * valid.
 */
const cachedLines = new WeakMap<ClusterHealth, readonly Lines[]>()

type MetricsDeps = OverviewDeps & Pick<Context, 'keys'>

/**
 * Returns the overview, and a function that gives the metric lines of one cluster. Given null, the function
 * returns the lines of the coordinator and the free hosts.
 */
const prepareMetrics = async (context: MetricsDeps) => {
  const { state, db } = context
  const feed = overviewFeedOf(context)
  const channels = (await readNotificationChannels(db)).map(({ shown }) => shown)
  const recipients = await readRecipients(db)
  const overview = await feed.latest()
  const now = context.now()
  const backupsOf = createBackupStatusReader(state, { recipients, now })
  const hostsByCluster = Map.groupBy(overview.hosts, ({ cluster }) => cluster)
  const measure = (cluster: MeasuredCluster | null): readonly Lines[] => {
    const hosts = hostsByCluster.get(cluster?.row.name ?? null) ?? []
    const backups = backupsOf(cluster?.row ?? null)
    return measureAll({ context, cluster, hosts, backups, overview, channels, now })
  }
  const linesOf = (entry: ClusterOverview | null): readonly Lines[] => {
    if (entry === null) return measure(null)
    const health = feed.healthOf(entry.name)
    if (health === undefined) return []
    const lines = cachedLines.get(health) ?? measure({ ...health, entry })
    if (isSteadyView(state, health.view)) cachedLines.set(health, lines)
    return lines
  }
  return { overview, now, linesOf }
}

const scrapeOf = memoizeByIdentity((_state: FleetState) => ({ at: -Infinity }))
const SCRAPED_WITHIN_MS = 300_000

/** While somebody scrapes a large fleet, measures its changed clusters ahead of the next request. */
export const updateMetrics = async (context: MetricsDeps): Promise<void> => {
  const { state, now } = context
  if (recheckIntervalOf(state) === 0 || now() - scrapeOf(state).at > SCRAPED_WITHIN_MS) return
  const { overview, linesOf } = await prepareMetrics(context)
  const { healthOf } = overviewFeedOf(context)
  await mapYielding(overview.clusters, (entry) => {
    const health = healthOf(entry.name)
    return health?.isHealthy === true && isSteadyView(state, health.view) && linesOf(entry)
  })
}

/** Renders all gauges. A removed resource has no samples. */
export const renderMetrics = async (context: MetricsDeps): Promise<Buffer> => {
  const { overview, now, linesOf } = await prepareMetrics(context)
  scrapeOf(context.state).at = now
  const owners = await mapYielding([...overview.clusters, null], linesOf)
  return Buffer.concat(
    await mapYielding(ALL_GAUGES.entries(), ([at, [name, [help]]]) => {
      const samples = owners.map((all) => textAt(all[at] ?? '', now))
      return Buffer.from(`# HELP ${name} ${help}\n# TYPE ${name} gauge\n${samples.join('')}\n`)
    }),
  )
}
