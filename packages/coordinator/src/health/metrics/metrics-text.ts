import type { Context } from '../../fleet/context.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecipients } from '../../store/recovery-keys.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { backupStatusesOf } from '../backup-status/backup-status.ts'
import { currentHealth } from '../cluster-health.ts'
import { type OverviewDeps, overviewFeedOf } from '../overview/feed.ts'
import type { Sample } from './backup-gauges.ts'
import { GAUGES } from './gauges.ts'

const ESCAPED = /[\\"\n]/g

const escapeLabel = (value: string): string =>
  value.replaceAll(ESCAPED, (character) => (character === '\n' ? '\\n' : `\\${character}`))

const formatValue = (value: number): string =>
  Number.isFinite(value) ? String(value) : String(value).replace(/^I/, '+I').replace('Infinity', 'Inf')

const formatLabels = (labels: Sample[0]): string => {
  let text = ''
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escapeLabel(labels[name] ?? '')}"`
  return text === '' ? '' : `${text}}`
}

/** Formats a gauge as Prometheus text. Of two samples with the same labels, which it refuses, the last counts. */
export const formatGauge = (name: string, help: string, samples: readonly Sample[]): string => {
  let text = `# HELP ${name} ${help}\n# TYPE ${name} gauge\n`
  for (const [labels, value] of new Map(samples.map(([own, sample]) => [formatLabels(own), sample])))
    text += `${name}${labels} ${formatValue(value)}\n`
  return text
}

/** Renders the current value of all gauges. Nothing is cached, so removed resources have no samples. */
export const renderMetrics = async (context: OverviewDeps & Pick<Context, 'keys'>): Promise<Buffer> => {
  const channels = (await readNotificationChannels(context.db)).map(({ shown }) => shown)
  const [live, conditions] = [await overviewFeedOf(context).latest(), await currentHealth(context)]
  const [recipients, now] = [await readRecipients(context.db), context.now()]
  const backups = await mapYielding(backupStatusesOf(context.state, { recipients, now }), (status) => status)
  const source = { context, live, conditions, channels, backups, now }
  return Buffer.concat(
    await mapYielding(Object.entries(GAUGES), ([name, [help, measure]]) =>
      Buffer.from(`${formatGauge(name, help, measure(source))}\n`),
    ),
  )
}
