import { Gauge, Registry } from 'prom-client'
import type { Context } from '../context.ts'
import { feedOf } from '../live/feed.ts'
import { readReceivers } from '../store/receivers.ts'
import { GAUGES } from './gauges.ts'

/**
 * Renders the current value of all gauges in the Prometheus text format. Nothing is cached, so removed
 * resources have no samples.
 */
export const metricsText = async (context: Context): Promise<string> => {
  const registry = new Registry()
  const receivers = (await readReceivers(context.db)).map(({ shown }) => shown)
  const source = { context, live: await feedOf(context).picture(), receivers, now: context.now() }
  for (const [name, [help, measure]] of Object.entries(GAUGES)) {
    const samples = measure(source)
    const gauge = new Gauge({
      name,
      help,
      labelNames: Object.keys(samples[0]?.[0] ?? {}),
      registers: [registry],
    })
    gauge.remove({})
    for (const [labels, value] of samples) gauge.set(labels, value)
  }
  return registry.metrics()
}
