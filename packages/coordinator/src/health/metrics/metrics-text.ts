import { setImmediate } from 'node:timers/promises'
import { Gauge, Registry } from 'prom-client'
import type { Context } from '../../fleet/context.ts'
import { currentHealth } from '../cluster-health.ts'
import { type OverviewDeps, overviewFeedOf } from '../overview/feed.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecipients } from '../../store/recovery-keys.ts'
import { backupStatusView } from '../backup-status/backup-status.ts'
import { GAUGES } from './gauges.ts'

/**
 * Renders the current value of all gauges in the Prometheus text format. Nothing is cached, so removed
 * resources have no samples.
 */
export const renderMetrics = async (context: OverviewDeps & Pick<Context, 'keys'>): Promise<string> => {
  const channels = (await readNotificationChannels(context.db)).map(({ shown }) => shown)
  const [live, conditions] = [await overviewFeedOf(context).current(), await currentHealth(context)]
  const [recipients, now] = [await readRecipients(context.db), context.now()]
  const backups = backupStatusView(context.state, { recipients, now })
  const source = { context, live, conditions, channels, backups, now }
  const texts: string[] = []
  // A large fleet has over 100,000 series, so each gauge is rendered and dropped before the next.
  for (const [name, [help, measure]] of Object.entries(GAUGES)) {
    const [registry, samples] = [new Registry(), measure(source)]
    const gauge = new Gauge({
      name,
      help,
      labelNames: Object.keys(samples[0]?.[0] ?? {}),
      registers: [registry],
    })
    gauge.remove({})
    for (const [labels, value] of samples) gauge.set(labels, value)
    texts.push(await registry.metrics())
    await setImmediate()
  }
  return texts.join('\n')
}
