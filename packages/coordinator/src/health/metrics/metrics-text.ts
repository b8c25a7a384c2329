import type { Context } from '../../fleet/context.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecipients } from '../../store/recovery-keys.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { createBackupStatusReader } from '../backup-status/backup-status.ts'
import type { ClusterHealth } from '../cluster-health.ts'
import { type OverviewDeps, overviewFeedOf } from '../overview/feed.ts'
import { isSteadyView } from '../status/cached-clusters.ts'
import { GAUGES } from './gauges.ts'
import type { Labels, MeasuredCluster, Sample, Source } from './measure.ts'

const ESCAPED = /[\\"\n]/g

const escapeLabel = (value: string): string =>
  value.replaceAll(ESCAPED, (character) => (character === '\n' ? '\\n' : `\\${character}`))

const formatValue = (value: number): string =>
  Number.isFinite(value) ? String(value) : String(value).replace(/^I/, '+I').replace('Infinity', 'Inf')

const formatLabels = (labels: Labels): string => {
  let text = ''
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escapeLabel(labels[name] ?? '')}"`
  return text === '' ? '' : `${text}}`
}

/** A gauge's lines, or a function of the time if one of its values is. */
type Lines = string | ((now: number) => string)

/** Formats samples as Prometheus text. Of two with the same labels, which it refuses, the last counts. */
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

/** The lines of a large fleet's steady clusters, which last as long as their evaluation. */
const cachedLines = new WeakMap<ClusterHealth, readonly Lines[]>()

/** Renders all gauges. A removed resource has no samples. */
export const renderMetrics = async (context: OverviewDeps & Pick<Context, 'keys'>): Promise<Buffer> => {
  const [{ state, db }, feed] = [context, overviewFeedOf(context)]
  const channels = (await readNotificationChannels(db)).map(({ shown }) => shown)
  const [recipients, overview, now] = [await readRecipients(db), await feed.latest(), context.now()]
  const backupsOf = createBackupStatusReader(state, { recipients, now })
  const hostsByCluster = Map.groupBy(overview.hosts, ({ cluster }) => cluster)
  const measure = (cluster: MeasuredCluster | null): readonly Lines[] => {
    const [hosts = [], backups] = [
      hostsByCluster.get(cluster?.row.name ?? null),
      backupsOf(cluster?.row ?? null),
    ]
    return measureAll({ context, cluster, hosts, backups, overview, channels, now })
  }
  const owners = await mapYielding(overview.clusters, (entry) => {
    const health = feed.healthOf(entry.name)
    if (health === undefined) return []
    const lines = cachedLines.get(health) ?? measure({ ...health, entry })
    if (isSteadyView(state, health.view)) cachedLines.set(health, lines)
    return lines
  })
  owners.push(measure(null))
  return Buffer.concat(
    await mapYielding(ALL_GAUGES.entries(), ([at, [name, [help]]]) => {
      const samples = owners.map((all) => textAt(all[at] ?? '', now))
      return Buffer.from(`# HELP ${name} ${help}\n# TYPE ${name} gauge\n${samples.join('')}\n`)
    }),
  )
}
