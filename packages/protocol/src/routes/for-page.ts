import type { RouteName } from './table.ts'

/**
 * What a session of the web page may call, as far as its role allows. None gives a secret but the install
 * line.
 */
const FOR_PAGE = [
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

/** One of them. */
export type PageRoute = (typeof FOR_PAGE)[number]

/** True for the name of one of them. */
export const isForPage = (name: string): boolean => FOR_PAGE.includes(name as PageRoute)
