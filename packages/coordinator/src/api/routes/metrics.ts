import type { FastifyRequest } from 'fastify'
import { cidrContains, parseCidr } from '@drover/protocol'
import type { Context } from '../../context/context.ts'
import { renderMetrics } from '../../metrics/metrics-text.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { Handlers } from '../types.ts'

/** Returns true for a metrics request from a network that is configured to need no token. */
export const isTrustedMetricsRequest = (
  { settings }: Context,
  { routeOptions, ip }: FastifyRequest,
): boolean =>
  routeOptions.config.name === 'metrics.read' &&
  (settings.metricsFrom ?? [])
    .map(parseCidr)
    .some((cidr) => cidr !== null && cidrContains(cidr, unmapIpv4(ip)))

/** Serves Prometheus metrics. */
export const metricsHandlers: Handlers<'metrics'> = {
  'metrics.read': async (context, _request, reply) =>
    reply.type('text/plain; version=0.0.4; charset=utf-8').send(await renderMetrics(context)),
}
