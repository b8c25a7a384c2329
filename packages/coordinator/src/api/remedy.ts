import type { FastifyRequest } from 'fastify'
import { ERRORS, type ErrorCode, type RouteName, ROUTE_NAMES, ROUTES, type RunShown } from '@drover/protocol'

/** Which route does what a command of `drover` does; the longer one first where two begin alike. */
const ROUTE_OF: readonly (readonly [command: string, route: RouteName])[] = [
  ['adopt', 'cluster.adopt'],
  ['api-level', 'level.set'],
  ['approve host', 'host.approve'],
  ['artifacts import', 'artifact.import'],
  ['cancel', 'run.cancel'],
  ['describe cluster', 'cluster.read'],
  ['get members', 'cluster.members'],
  ['get snapshots', 'snapshot.list'],
  ['install-line', 'token.make'],
  ['logs', 'host.logs'],
  ['open', 'session.link'],
  ['pause', 'run.pause'],
  ['plan', 'cluster.forecast'],
  ['restore', 'snapshot.restore'],
  ['resume', 'run.resume'],
  ['retry', 'run.retry'],
  ['snapshot delete', 'snapshot.delete'],
  ['snapshot now', 'snapshot.take'],
  ['status', 'cluster.list'],
  ['token create', 'access.make'],
  ['token show', 'access.own'],
]

const lineOf = (name: RouteName): string => `${ROUTES[name].method} ${ROUTES[name].path}`

/** The list that a route's own things are in. */
const listFor = (asked: RouteName | undefined): RouteName => {
  const noun = asked?.slice(0, asked.indexOf('.'))
  return ROUTE_NAMES.find((name) => name === `${String(noun)}.list`) ?? 'api.description'
}

/**
 * Advice for people with the `drover` command, said for those who call the API: `POST /api/v1/runs/:id/retry`
 * instead of `drover retry`. `asked` is the route that they called. What only a command does stays as it is.
 */
export const forApi = (advice: string, asked?: RouteName): string =>
  advice.replaceAll(/(\b[Rr]un )?`drover ([^`]+)`/g, (whole, run: string | undefined, command: string) => {
    const route =
      command === 'get'
        ? listFor(asked)
        : ROUTE_OF.find(([begin]) => `${command} `.startsWith(`${begin} `))?.[1]
    if (route === undefined) return whole
    return `${run === undefined ? '' : run === 'Run ' ? 'Send ' : 'send '}\`${lineOf(route)}\``
  })

/**
 * The `drover` command has never sent a User-Agent; everything else that speaks HTTP does. Who uses the web
 * page has that command too.
 */
const isDrover = ({ headers }: FastifyRequest): boolean =>
  headers['user-agent'] === undefined || headers['x-drover-key'] !== undefined

/** What to do about an error, in the words of whoever asks. */
export const remedyFor = (request: FastifyRequest, code: ErrorCode): string => {
  const { remedy } = ERRORS[code]
  return isDrover(request) ? remedy : forApi(remedy, request.routeOptions.config.name)
}

/** The routes that answer with runs: their steps that failed have remedies. */
const OF_RUNS: readonly RouteName[] = [
  'forecast.approve',
  'run.list',
  'run.read',
  'run.cancel',
  'run.pause',
  'run.resume',
  'run.dialled',
  'run.retry',
]

/** The answer of a route, with the remedies in it in the words of whoever asks. */
export const inWordsOf = (request: FastifyRequest, answer: unknown): unknown => {
  const { name } = request.routeOptions.config
  if (isDrover(request) || name === undefined || !OF_RUNS.includes(name)) return answer
  return Array.isArray(answer) ? (answer as RunShown[]).map(runForApi) : runForApi(answer as RunShown)
}

const runForApi = (run: RunShown): RunShown =>
  run.orders.every(({ remedy }) => remedy === null)
    ? run
    : {
        ...run,
        orders: run.orders.map((order) =>
          order.remedy === null ? order : { ...order, remedy: forApi(order.remedy) },
        ),
      }
