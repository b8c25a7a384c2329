import { renderMetrics } from '../../health/metrics/metrics-text.ts'
import type { Handlers } from '../types.ts'

/** Serves Prometheus metrics. */
export const metricsHandlers: Handlers<'metrics'> = {
  'metrics.read': async (context, _request, reply) =>
    reply.type('text/plain; version=0.0.4; charset=utf-8').send(await renderMetrics(context)),
}
