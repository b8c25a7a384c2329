import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { API_ROLES, type ApiRole, hasPermission, type Route, ROUTES, type RouteName } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { createSignInLink, signIn } from '@drover/test/kit/coordinator/sign-in.ts'

/** The names and IDs of a cluster's resources, as used in paths. */
type ResourceIds = Readonly<Record<string, string>>
const fixture = {} as {
  coordinator: TestCoordinator
  admin: string
  site: Awaited<ReturnType<typeof enrolThreeServersAndWorker>>
  home: ResourceIds
  other: ResourceIds
}

const apiRequest = (line: string, token: string, body?: unknown): Promise<TestResponse> =>
  callApi(fixture.coordinator, line as 'GET /', { token, ...(body === undefined ? {} : { body }) })

const specOf = (cluster: string, server: string): string =>
  SMALL_SPEC.replace('home', cluster)
    .replace('{ select: { role: server } }', `{ names: [${server}] }`)
    .replace(/^agents: .*\n/m, '')

/** Creates a one-host cluster with a run, a request and tokens. */
const createCluster = async (cluster: string, host: string): Promise<ResourceIds> => {
  const { admin } = fixture
  const plan = `POST /api/v1/clusters/${cluster}/forecast`
  const { json: fullPlan } = await apiRequest(plan, admin, { spec: specOf(cluster, host) })
  const id = String(fullPlan['id'])
  const run = await apiRequest(`POST /api/v1/forecasts/${id}/approve`, admin, { hash: fullPlan['hash'] })
  expect(run).toMatchObject({ status: 201 })
  const request = await apiRequest(`POST /api/v1/clusters/${cluster}/snapshots`, admin, {})
  const line = await apiRequest('POST /api/v1/tokens', admin, { cluster })
  const rollout = await apiRequest('POST /api/v1/rollouts', admin, { source: 'specs', specs: 1 })
  const specs = [{ cluster, file: 'spec.yaml', spec: specOf(cluster, host) }]
  await apiRequest(`POST /api/v1/rollouts/${String(rollout.json['id'])}/specs`, admin, { specs })
  return {
    rollout: String(rollout.json['id']),
    cluster,
    host,
    forecast: id,
    run: String(run.json['id']),
    request: String(request.json['id']),
    token: (line.json as { token: { id: string } }).token.id,
  }
}

beforeAll(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolThreeServersAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
  fixture.home = await createCluster('home', 'node-1')
  fixture.other = await createCluster('other', 'node-3')
})
afterAll(() => fixture.coordinator.remove())

/** These routes need a web session, which a bearer token doesn't have. */
const SESSION_ROUTES: ReadonlySet<RouteName> = new Set(['session.read', 'session.input', 'session.end'])

/** The routes that need a token. The one that revokes the caller's token comes last. */
const guarded = (Object.entries(ROUTES) as [RouteName, Route][])
  .filter(([, { right, gives }]) => right !== 'public' && right !== 'ticket' && gives !== 'events')
  .filter(([name]) => !SESSION_ROUTES.has(name))
  .toSorted(([a], [b]) => Number(a === 'access.end') - Number(b === 'access.end'))
const bodies: { readonly [K in RouteName]?: unknown } = {
  'access.make': { role: 'viewer' },
  'cluster.forecast': { spec: 'cluster: x' },
  'rollout.create': { source: 'specs', specs: 1 },
  'spec.check': { spec: 'cluster: x' },
}

const lineOf = ({ method, path, about }: Route, ids: ResourceIds): string =>
  `${method} ${path
    .replace(/:(name|id)/, ids[about ?? ''] ?? 'unknown')
    .replace(':snapshot', 'manual-1')
    .replace(':sha256', 'a'.repeat(64))
    .replace(/remedies$/, 'remedies?codes=finding.drain-held')}`

/** Dumps the database, except for the API tokens, which the tests create. */
const stored = async (): Promise<unknown> => {
  const { db } = fixture.coordinator.context
  const tables = [
    'host',
    'cluster',
    'forecast',
    'run',
    'orders',
    'request',
    'join_token',
    'artifact',
  ] as const
  return Promise.all(tables.map((table) => db.selectFrom(table).selectAll().execute()))
}

describe.each(API_ROLES)('%s token scoped to another cluster', (role: ApiRole) => {
  it("a token scoped to one cluster can't read or change another cluster through any route", async () => {
    const own = { token: await fixture.coordinator.token(role, { cluster: 'other' }) }
    const before = await stored()
    for (const [name, route] of guarded) {
      const body = route.method === 'POST' ? (bodies[name] ?? {}) : undefined
      const { status, text } = await apiRequest(lineOf(route, fixture.home), own.token, body)
      if (name === 'access.rotate') own.token = String((JSON.parse(text) as { token: unknown }).token)
      const isOne = /:(name|id)/.test(route.path)
      const good = route.status ?? 200
      const wanted = route.about === 'site' ? 403 : isOne ? 404 : good
      expect([name, status]).toEqual([name, hasPermission(role, route.right) ? wanted : 403])
      const leaked = Object.values(fixture.home).filter((thing) => text.includes(`"${thing}"`))
      expect([name, leaked, text.includes('node-4')]).toEqual([name, [], false])
    }
    expect(await stored()).toEqual(before)
  })
})

describe('a cluster-scoped token', () => {
  it('a cluster-scoped token can read every resource of its cluster', async () => {
    const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
    for (const [name, route] of guarded.filter(
      ([, { method, right, about }]) => method === 'GET' && right === 'read' && about !== 'site',
    )) {
      // Skip the routes that query hosts or need further parameters.
      if (
        ['host.logs', 'host.component', 'cluster.component', 'cluster.members', 'volume.pods'].includes(name)
      )
        continue
      // These find nothing in a cluster that has had no such work.
      if (
        [
          'cluster.recovery',
          'maintenance.read-reboot',
          'maintenance.read-declare-off',
          'etcd.read-defrag',
        ].includes(name)
      )
        continue
      expect([name, (await apiRequest(lineOf(route, fixture.home), token)).status]).toEqual([name, 200])
    }
    const names = async (path: string): Promise<unknown> =>
      (JSON.parse((await apiRequest(`GET /api/v1/${path}`, token)).text) as Record<string, unknown>[]).map(
        ({ name, cluster, id }) => name ?? cluster ?? id,
      )
    expect([
      await names('hosts'),
      await names('clusters'),
      await names('runs'),
      await names('tokens'),
    ]).toEqual([['node-1'], ['home'], ['home'], [fixture.home['token'], expect.any(String)]])
  })

  it('a cluster-scoped token can neither plan nor approve adding hosts from outside its cluster', async () => {
    const token = await fixture.coordinator.token('operator', { cluster: 'home' })
    const grown = { spec: `${specOf('home', 'node-1')}agents: { select: { role: worker } }\n` }
    const plan = 'POST /api/v1/clusters/home/forecast'
    expect((await apiRequest(plan, token, grown)).text).not.toContain('node-2')
    const { json } = await apiRequest(plan, fixture.admin, grown)
    expect(JSON.stringify(json['roles'])).toContain('node-2')
    const approved = await apiRequest(`POST /api/v1/forecasts/${String(json['id'])}/approve`, token, {
      hash: json['hash'],
    })
    expect([approved.status, approved.json['code']]).toEqual([403, 'auth.forbidden'])
    expect(approved.json['message']).toContain('someone with a token for all clusters')
  })
})

/** Valid values for the usual path parameters and required fields, so that requests reach their handlers. */
const PARAMS = {
  component: 'etcd',
  type: 'Reachable',
  secret: 's',
  namespace: 'shop',
  claim: 'data',
  target: 'anna',
}
const FIELDS = {
  hosts: ['node-1'],
  clusters: ['home'],
  names: ['home'],
  confirm: 'home',
  what: 'ca',
  reason: 'known',
}

const bodyOf = (name: RouteName, { body }: Route): unknown =>
  body &&
  (bodies[name] ??
    Object.fromEntries(
      Object.entries(FIELDS).filter(([key]) => key in ((body as { shape?: object }).shape ?? {})),
    ))

// These requests change the clusters, so they come last.
describe.each([null, 'home'])('every route, public ones included, with the scope %s', (cluster) => {
  // Otherwise, a route that asks a host waits for its answer.
  beforeAll(async () => {
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
  })

  it.each(API_ROLES)(
    '%s can sign in, and gets no internal error with a token or a session',
    async (role) => {
      const { coordinator } = fixture
      const createCaller = async () => {
        const token = await coordinator.token(role, cluster === null ? {} : { cluster })
        return {
          token,
          session: await signIn(coordinator, token),
        }
      }
      // A route that wants a ticket counts the token as a failed one, and twenty of those block an address.
      const from = `10.9.${String(Number(cluster === null))}.${String(API_ROLES.indexOf(role))}`
      const usual = await createCaller()
      const statuses = new Map<string, number>()
      for (const [name, route] of Object.entries(ROUTES) as [RouteName, Route][]) {
        if (route.gives === 'events') continue
        // These may end the caller's token or session.
        const { token, session } = /^(?:access|session)\./.test(name) ? await createCaller() : usual
        const body =
          name === 'session.begin'
            ? { link: await createSignInLink(coordinator, token) }
            : bodyOf(name, route)
        const line = Object.entries(PARAMS).reduce(
          (text, [key, value]) => text.replace(`:${key}`, value),
          lineOf(route, fixture.home),
        ) as 'GET /'
        if (route.allowsWebSession === true)
          statuses.set(
            `${name} in a session`,
            (await callApi(coordinator, line, { ...session, body })).status,
          )
        statuses.set(name, (await callApi(coordinator, line, { token, body, from })).status)
      }
      expect([...statuses].filter(([, status]) => status === 500 || status === 429)).toEqual([])
      expect([statuses.get('session.begin'), statuses.get('live.read in a session')]).toEqual([201, 200])
      expect((await apiRequest('GET /api/v1/clusters/home', usual.token)).status).toBe(200)
    },
    30_000,
  )
})
