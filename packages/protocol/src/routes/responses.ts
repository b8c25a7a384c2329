import type { ErrorCode } from '../errors.ts'
import type { Route } from './route.ts'
import { type RouteName, ROUTES } from './table.ts'

/**
 * Documents a route's responses: `good` describes a success, and `errors` lists the errors specific to the
 * route.
 */
type RouteResponses = {
  readonly good: string
  /** The media type, if the response is not JSON. */
  readonly media?: string
  readonly errors?: readonly ErrorCode[]
}

const NEW_PLAN = 'The plan; nothing changes until you approve it'
const FILE = 'application/octet-stream'
const SNAPSHOT_CHOICE = [
  'snapshot.unknown',
  'snapshot.cluster',
  'snapshot.datastore',
  'snapshot.token',
  'snapshot.version',
] as const

/**
 * The documented responses of each route. Returning an error that `routeErrorCodes` doesn't list is a bug:
 * the coordinator logs it, and any test that sees it fails.
 */
export const ROUTE_RESPONSES: { readonly [K in RouteName]: RouteResponses } = {
  'api.start': { good: 'The routes to begin with; for browsers, a page', media: 'application/json' },
  'api.description': { good: 'The description, in OpenAPI 3.1', media: 'application/json' },
  'level.read': { good: 'The default API levels' },
  'level.set': { good: 'The default API levels' },
  'level.token': { good: "The token's default API level" },
  'health.read': { good: 'How the coordinator is' },
  'host.list': { good: 'The hosts' },
  'host.read': { good: 'The host' },
  'host.approve': {
    good: 'The host, as it is now',
    errors: ['resource.conflict', 'host.offline', 'host.clone'],
  },
  'host.remove': { good: 'The host, now revoked', errors: ['host.in-cluster'] },
  'host.replace': { good: NEW_PLAN, errors: ['resource.conflict'] },
  'host.checks': { good: 'What was checked, and what came of it' },
  'host.logs': { good: 'The lines, oldest first', errors: ['host.offline', 'step.timeout'] },
  'host.component': { good: 'The lines, oldest first, and where some are missing' },
  'cluster.list': { good: 'The clusters' },
  'cluster.read': { good: 'The cluster' },
  'cluster.ports': { good: 'The open ports' },
  'cluster.topology': { good: 'Its hosts, networks and open ports' },
  'cluster.check-network': { good: 'What was found on each path, after 25 s at most' },
  'cluster.members': { good: 'The members, and who leads', errors: ['etcd.none'] },
  'cluster.component': { good: 'The lines, oldest first, and where some are missing' },
  'cluster.forecast': { good: NEW_PLAN, errors: ['spec.invalid'] },
  'cluster.adopt': {
    good: 'The spec; plan it with `adopt=yes`',
    errors: ['resource.unknown', 'k3s.adopt'],
  },
  'cluster.delete': { good: NEW_PLAN, errors: ['resource.conflict'] },
  'cluster.rotate': { good: NEW_PLAN, errors: ['resource.conflict'] },
  'cluster.kubeconfig': { good: 'The request; ask for it by its `id` until it has the answer' },
  'request.read': { good: 'The request, with its answer once it is done' },
  'forecast.read': { good: 'The plan' },
  'forecast.approve': {
    good: 'The run that carries it out',
    errors: ['forecast.hash', 'forecast.fatal', 'forecast.stale', 'resource.conflict'],
  },
  'run.list': { good: 'The runs' },
  'run.read': { good: 'The run' },
  'run.cancel': { good: 'The run, as it is now', errors: ['run.not-open'] },
  'run.pause': { good: 'The run, as it is now', errors: ['run.not-open'] },
  'run.resume': { good: 'The run, as it is now', errors: ['run.not-open'] },
  'run.dialled': { good: 'The run, as it is now' },
  'run.retry': { good: 'The run, as it is now', errors: ['run.not-open'] },
  'token.list': { good: 'The tokens' },
  'token.make': {
    good: 'The token with its install line, shown this once',
    errors: ['resource.unknown', 'resource.conflict', 'host.in-cluster'],
  },
  'token.revoke': { good: 'The `id` of the token' },
  'access.list': { good: 'The tokens' },
  'access.make': {
    good: 'The token, shown this once, and how to reach the coordinator with it',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'access.own': { good: 'What your token allows' },
  'access.rotate': { good: 'The token, shown this once, and how to reach the coordinator with it' },
  'access.end': { good: 'The token, now ended' },
  'artifact.list': { good: 'The files' },
  'artifact.import': { good: 'The file as it is now listed', errors: ['binary.hash'] },
  'artifact.remove': {
    good: 'The removed file, and the clusters whose hosts would have to download it again',
    errors: ['artifact.unknown', 'resource.conflict'],
  },
  'artifact.download': { good: 'The file', media: FILE, errors: ['artifact.unknown'] },
  'snapshot.list': { good: 'The snapshots' },
  'snapshot.take': { good: 'The request; ask for it by its `id`' },
  'snapshot.delete': { good: NEW_PLAN, errors: ['snapshot.unknown', 'resource.conflict'] },
  'snapshot.restore': {
    good: NEW_PLAN,
    errors: [...SNAPSHOT_CHOICE, 'copy.damaged', 'resource.conflict', 'host.in-cluster', 'host.offline'],
  },
  'copy.fetch': { good: 'The copy', media: FILE, errors: ['copy.unknown', 'copy.damaged', 'step.secret'] },
  'copy.standing': { good: 'How much has arrived', errors: ['copy.space'] },
  'copy.bring': {
    good: 'How much has arrived',
    errors: ['copy.range', 'copy.cut', 'copy.space', 'copy.damaged', 'step.secret'],
  },
  'copy.download': { good: 'The copy', media: FILE, errors: ['copy.unknown', 'copy.damaged', 'step.secret'] },
  'copy.delete': {
    good: 'The name of the snapshot',
    errors: ['copy.unknown', 'resource.conflict', 'snapshot.last'],
  },
  'firing.list': { good: 'The times, newest first' },
  'certificate.list': { good: 'The certificates, by what uses them' },
  'version.list': { good: 'The versions, by cluster' },
  'task.list': { good: 'The background tasks' },
  'recovery.read': { good: 'The report' },
  'recovery.confirm': { good: 'The report, confirmed', errors: ['resource.conflict'] },
  'finding.list': { good: 'What ends, when, and what to do' },
  'event.follow': {
    good: 'The events, each as `id: SEQ` and `data: EVENT` with the event in JSON, until you close the connection. Lines that begin with a colon only keep it open',
    media: 'text/event-stream',
  },
  'succession.read': { good: 'The signed records, in base64url, the oldest first' },
  'installer.download': { good: 'The script', media: 'text/x-shellscript', errors: ['artifact.unknown'] },
  'live.read': { good: 'The picture' },
  'live.follow': {
    good: 'The changes, each as `data: { after, seq, at, clusters?, hosts?, gone?: { clusters, hosts } }` with whole entries and the names of those that are gone; at most 4 a second, and one without any every 15 s',
    media: 'text/event-stream',
    errors: ['live.gone'],
  },
  'forecast.list': { good: 'The plans, newest first' },
  'forecast.outline': { good: 'The plan without its steps' },
  'forecast.spec': { good: 'The spec' },
  'forecast.discard': { good: 'The plan, now discarded', errors: ['resource.conflict'] },
  'cluster.spec': { good: 'The spec' },
  'snapshot.points': { good: 'The snapshots, newest first' },
  'host.rules': { good: 'The rules' },
  'finding.remedies': {
    good: 'A text for each code that has one; `{name}` stands for an argument of the finding',
  },
  'audit.log': { good: 'A page of the log' },
  'audit.list': { good: 'The lines' },
  'audit.witnesses': { good: 'The hosts that were asked, each with what it keeps' },
  'metrics.read': { good: "The metrics, in Prometheus's text format", media: 'text/plain' },
  'receiver.list': { good: 'The receivers' },
  'receiver.add': {
    good: 'The receiver, with its secret, shown this once',
    errors: ['resource.conflict', 'resource.unknown'],
  },
  'receiver.test': {
    good: 'The receiver, with `failure` if the message did not arrive',
    errors: ['resource.unknown'],
  },
  'receiver.remove': { good: 'The receiver that was removed', errors: ['resource.unknown'] },
  'api.page': { good: 'The file', media: FILE, errors: ['resource.unknown'] },
  'session.link': { good: 'The link, shown this once' },
  'session.begin': { good: 'The session and its key; the cookie comes with it', errors: ['session.link'] },
  'session.read': { good: 'The session', errors: ['resource.unknown'] },
  'session.input': { good: 'The session', errors: ['resource.unknown'] },
  'session.end': { good: 'The session, now ended', errors: ['resource.unknown'] },
}

/** The errors that any route can return. */
const COMMON_ERRORS = [
  'request.invalid',
  'auth.forbidden',
  'request.host',
  'request.level',
  'request.rate',
  'storage.full',
  'internal',
] as const satisfies readonly ErrorCode[]

/** The errors implied by a route's access rule: an invalid token, or a token for another cluster. */
const authErrorCodes = ({ right, about, path }: Route): readonly ErrorCode[] => {
  if (right === 'public') return []
  if (right === 'ticket') return ['copy.ticket']
  return about !== 'site' && path.includes(':') ? ['auth.missing', 'resource.unknown'] : ['auth.missing']
}

/** Returns every error that a route can return: its own, plus those implied by its entry in the route table. */
export const routeErrorCodes = (name: RouteName): readonly ErrorCode[] => {
  const route: Route = ROUTES[name]
  const { method, answersSecret } = route
  const groups: readonly (readonly ErrorCode[])[] = [
    COMMON_ERRORS,
    authErrorCodes(route),
    method === 'GET' ? [] : ['request.json', 'request.media', 'request.too-large'],
    method === 'POST' && answersSecret !== true ? ['idempotency.conflict'] : [],
    ROUTE_RESPONSES[name].errors ?? [],
  ]
  return [...new Set(groups.flat())]
}
