import type { FastifyRequest } from 'fastify'
import {
  ERRORS,
  type ErrorCode,
  type RouteName,
  ROUTE_NAMES,
  ROUTES,
  type RunResponse,
} from '@drover/protocol'

/**
 * Maps `drover` commands to the equivalent routes. When two commands share a prefix, the longer one must come
 * first.
 */
const ROUTE_BY_COMMAND: readonly (readonly [command: string, route: RouteName])[] = [
  ['adopt', 'cluster.adopt'],
  ['apply', 'cluster.forecast'],
  ['approve host', 'host.approve'],
  ['artifacts import', 'artifact.import'],
  ['backup target list', 'target.list'],
  ['backup target update', 'target.update'],
  ['backup verify', 'drill.start'],
  ['cancel', 'run.cancel'],
  ['declare-off HOST --undo', 'maintenance.undo-declare-off'],
  ['declare-off', 'maintenance.declare-off'],
  ['describe cluster', 'cluster.read'],
  ['doctor', 'condition.check'],
  ['drain', 'maintenance.drain'],
  ['etcd defrag', 'etcd.defrag'],
  ['get backups', 'backup-status.list'],
  ['get hosts', 'host.list'],
  ['get members', 'cluster.members'],
  ['get snapshots', 'snapshot.list'],
  ['get volumes', 'volume.list'],
  ['join-command', 'token.make'],
  ['kubeconfig CLUSTER --list', 'kubeconfig.list'],
  ['logs', 'host.logs'],
  ['open', 'session.link'],
  ['pause', 'run.pause'],
  ['plan', 'cluster.forecast'],
  ['reboot', 'maintenance.reboot'],
  ['restore', 'snapshot.restore'],
  ['resume', 'run.resume'],
  ['retry', 'run.retry'],
  ['snapshot create', 'snapshot.take'],
  ['snapshot delete', 'snapshot.delete'],
  ['status', 'cluster.list'],
  ['token create', 'access.make'],
  ['token show', 'access.own'],
  ['upgrade agents --dry-run', 'agent-update.list'],
]

const lineOf = (name: RouteName): string => `${ROUTES[name].method} ${ROUTES[name].path}`

/** Returns the list route for the same resource as the given route. */
const listRouteFor = (calledRoute: RouteName | undefined): RouteName => {
  const noun = calledRoute?.slice(0, calledRoute.indexOf('.')).replace('condition', 'cluster')
  return ROUTE_NAMES.find((name) => name === `${String(noun)}.list`) ?? 'api.description'
}

/**
 * Rewrites an error's suggested fix (remedy) for API clients, e.g. `drover retry` to `POST
 * /api/v1/runs/:id/retry`. `calledRoute` is the route that the client called. Commands without an equivalent
 * route are left unchanged.
 */
export const rewriteRemedyForApi = (advice: string, calledRoute?: RouteName): string =>
  advice.replaceAll(/(\b[Rr]un )?`drover ([^`]+)`/g, (match, run: string | undefined, command: string) => {
    const route =
      command === 'get clusters'
        ? listRouteFor(calledRoute)
        : ROUTE_BY_COMMAND.find(([begin]) => `${command} `.startsWith(`${begin} `))?.[1]
    if (route === undefined) return match
    return `${run === undefined ? '' : run === 'Run ' ? 'Send ' : 'send '}\`${lineOf(route)}\``
  })

/**
 * Returns true if the caller can run `drover` commands: it is the CLI (the only client that sends no
 * User-Agent) or a user of the web page.
 */
const hasDroverCli = ({ headers }: FastifyRequest): boolean =>
  headers['user-agent'] === undefined || headers['x-drover-key'] !== undefined

/** Returns an error's remedy, phrased as CLI commands or API routes depending on the client. */
export const remedyFor = (request: FastifyRequest, code: ErrorCode): string => {
  const { remedy } = ERRORS[code]
  return hasDroverCli(request) ? remedy : rewriteRemedyForApi(remedy, request.routeOptions.config.name)
}

/** The routes that return runs, whose failed steps contain suggested fixes (remedies) to rewrite. */
const RUN_ROUTES: readonly RouteName[] = [
  'forecast.approve',
  'run.list',
  'run.read',
  'run.cancel',
  'run.pause',
  'run.resume',
  'run.dialled',
  'run.retry',
]

/** Rewrites the remedies in a response as API routes, unless the client is the CLI or the web page. */
export const adaptRemediesToClient = (request: FastifyRequest, response: unknown): unknown => {
  const { name } = request.routeOptions.config
  if (hasDroverCli(request) || name === undefined || !RUN_ROUTES.includes(name)) return response
  return Array.isArray(response)
    ? (response as RunResponse[]).map(runForApi)
    : runForApi(response as RunResponse)
}

const runForApi = (run: RunResponse): RunResponse =>
  run.orders.every(({ remedy }) => remedy === null)
    ? run
    : {
        ...run,
        orders: run.orders.map((order) =>
          order.remedy === null ? order : { ...order, remedy: rewriteRemedyForApi(order.remedy) },
        ),
      }
