import type { RouteName } from './table.ts'

/**
 * The routes that a web page session may call, subject to its role. The join command is the only secret that
 * any of them returns.
 */
const PAGE_ALLOWLIST = [
  'session.read',
  'session.input',
  'session.end',
  'live.read',
  'live.follow',
  'audit.log',
  'finding.list',
  'finding.remedies',
  'token.make',
  'request.read',
  'host.read',
  'host.rules',
  'host.logs',
  'host.approve',
  'host.remove',
  'host.replace',
  'cluster.read',
  'cluster.ports',
  'cluster.spec',
  'cluster.check-network',
  'cluster.forecast',
  'cluster.adopt',
  'cluster.delete',
  'cluster.rotate',
  'forecast.list',
  'forecast.read',
  'forecast.outline',
  'forecast.spec',
  'forecast.approve',
  'forecast.discard',
  'run.read',
  'run.cancel',
  'run.pause',
  'run.resume',
  'run.retry',
  'snapshot.points',
  'snapshot.take',
  'snapshot.delete',
  'snapshot.restore',
] as const satisfies readonly RouteName[]

/** A route that a web page session may call. */
export type PageRoute = (typeof PAGE_ALLOWLIST)[number]

export const isAllowedForPage = (name: string): boolean => PAGE_ALLOWLIST.includes(name as PageRoute)
