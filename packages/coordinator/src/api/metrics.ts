import type { FastifyRequest } from 'fastify'
import { holds, parseCidr } from '@drover/protocol'
import type { Context } from '../context.ts'
import { metricsText } from '../metrics/metrics-text.ts'
import { unmapped } from '../unmapped.ts'
import type { Handlers } from './types.ts'

/** Returns true for a metrics request from a network that is configured to need no token. */
export const isScraper = ({ settings }: Context, { routeOptions, ip }: FastifyRequest): boolean =>
  routeOptions.config.name === 'metrics.read' &&
  (settings.metricsFrom ?? []).map(parseCidr).some((cidr) => cidr !== null && holds(cidr, unmapped(ip)))

/** Serves Prometheus metrics. */
export const metrics: Handlers<'metrics'> = {
  'metrics.read': async (context, _request, reply) =>
    reply.type('text/plain; version=0.0.4; charset=utf-8').send(await metricsText(context)),
}
