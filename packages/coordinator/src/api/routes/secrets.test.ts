import { orderSecretSealContext, OrderSchema, ROUTES, formatMessage } from '@drover/protocol'
import { fromBase64Url, fromUtf8, unsealSecret } from '@drover/protocol/node'
import { runCliAgainst } from '@drover/test/kit/cli/connected-io.ts'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceSecondsUntil, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { sql } from 'kysely'
import { expect, it } from 'vitest'
import { commit } from '../../fleet/commit.ts'
import { readTableNames } from '../../store/catalog.ts'
import { readClusterSecrets } from '../../store/cluster-secrets.ts'

const fixture = useSite()
const VALUE = 'planted "value"\n$& é'
const withSecrets = (...names: readonly string[]): string => `${SMALL_SPEC}addons:
  - name: db
    manifest: |
      apiVersion: v1
      kind: Secret
      metadata: { name: db }
      stringData: { ${names.map((name) => `${name}: "\${secret:${name}}"`).join(', ')} }
`
const SPEC = withSecrets('db')

const set = (path: string, value: string, token = fixture.admin): Promise<TestResponse> =>
  callApi(fixture.coordinator, `PUT /api/v1/clusters/${path.replace('/', '/secrets/')}`, {
    token,
    body: { value },
  })
const cli = (line: string, input = '', token = fixture.admin) =>
  runCliAgainst({ coordinator: fixture.coordinator, token }, line.split(' '), input)
const findingsOf = ({ json }: TestResponse): readonly string[] =>
  ROUTES['cluster.forecast'].response
    .parse(json)
    .findings.flatMap(({ level, said }) =>
      said.code.includes('secret') ? `${level} ${formatMessage(said)}` : [],
    )

const apply = async (spec: string): Promise<TestResponse> => {
  const plan = await fixture.forecast(spec)
  expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  const { coordinator, site } = fixture
  const [server] = site.hosts
  await advanceSecondsUntil(coordinator, site, {
    until: () => {
      const ready = Object.entries(server.facts.manifests).map(
        ([name, one]) => [name, { ...one, applied: true, ready: true }] as const,
      )
      server.facts = { ...server.facts, manifests: Object.fromEntries(ready) }
      return runStateOf(coordinator) === 'done'
    },
  })
  return plan
}

/** Decrypts the secret `db` in the server's orders. */
const deliveredValues = async (): Promise<readonly (string | null)[]> => {
  const rows = await fixture.coordinator.context.db
    .selectFrom('orders')
    .select('bytes')
    .orderBy('created_at')
    .execute()
  const orders = rows.map(({ bytes }) => OrderSchema.parse(JSON.parse(Buffer.from(bytes).toString())))
  return Promise.all(
    orders
      .filter(({ sealed }) => 'named:db' in sealed)
      .map(async (order) => {
        const sealed = fromBase64Url(order.sealed['named:db'] ?? '') ?? new Uint8Array()
        const context = orderSecretSealContext(order, 'named:db')
        const opened = await unsealSecret(sealed, context, fixture.site.hosts[0].keys.sealSecret)
        return opened.ok ? fromUtf8(opened.secret) : null
      }),
  )
}

const databaseText = async (): Promise<string> => {
  const { db } = fixture.coordinator.context
  const all = await Promise.all(
    (await readTableNames(db)).map((name) => sql<object>`select * from ${sql.table(name)}`.execute(db)),
  )
  return all.flatMap(({ rows }) => rows.flatMap((row) => Object.values(row).map(String))).join('\n')
}

it('a secret reaches only the server, sealed, and a new value only with the next apply', async () => {
  expect((await cli('secret set db --cluster home', VALUE)).out).toContain(
    'There is no cluster called home yet',
  )
  const first = await apply(SPEC)
  expect((await cli('secret set db', VALUE)).out).toBe('The secret db of home already has this value.\n')
  expect((await fixture.forecast(SPEC)).json['quiet']).toBe(true)

  expect((await cli('secret set db', 'planted again\n')).out).toMatch(/revision 2.*drover apply home\n$/s)
  await fixture.coordinator.plan()
  expect(fixture.coordinator.context.state.plans.get('home')?.actions).toEqual([])
  expect((await cli('get secrets')).out).toMatch(/db +home +2 .* add-on db +changed; run: drover apply home/)
  const second = await apply(SPEC)
  expect(findingsOf(second)).toEqual(['note the secret db has a new value (revision 2), for add-on db'])

  expect(await deliveredValues()).toEqual([VALUE, 'planted again'])
  const audit = (await cli('get audit')).out
  expect(audit).toContain('home/db')
  const seen = [
    await databaseText(),
    first.text,
    second.text,
    audit,
    JSON.stringify(fixture.coordinator.lines),
  ]
  expect(seen.join()).not.toContain('planted')
})

it("a plan names a missing secret, also when another cluster has it, and doesn't name that cluster", async () => {
  await set('elsewhere/db', VALUE)
  const plan = await fixture.forecast(SPEC)
  expect(findingsOf(plan)).toEqual([expect.stringMatching(/^fatal cluster home has no secret called db/)])
  expect([plan.text.includes('elsewhere'), (await fixture.approve(plan)).json['code']]).toEqual([
    false,
    'forecast.fatal',
  ])
})

it("a plan can't be approved once its value has been replaced", async () => {
  await set('home/db', 'first')
  const plan = await fixture.forecast(SPEC)
  await set('home/db', 'second')
  expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.stale' })
})

it("the largest value fits into an order, and a plan names secrets that don't fit together", async () => {
  for (const name of ['db', 'more']) await set(`home/${name}`, 'é'.repeat(6144))
  expect((await set('home/db', 'a'.repeat(12_289))).status).toBe(400)
  expect(findingsOf(await fixture.forecast(withSecrets('db', 'more'))).join()).toContain(
    'db, more are too large',
  )
  await apply(SPEC)
  expect(await deliveredValues()).toEqual(['é'.repeat(6144)])
})

it("a secret can't be deleted while the spec uses it, and goes with its cluster", async () => {
  for (const path of ['home/db', 'home/spare', 'home/unused', 'homes/db']) await set(path, VALUE)
  await apply(SPEC)
  expect((await cli('secret delete db --cluster home')).err).toContain('db is used by add-on db')
  expect((await cli('delete secret spare')).out).toBe('Deleted the secret spare of home.\n')
  const { context } = fixture.coordinator
  await commit(context, { deletedClusters: ['home'] })
  expect(await readClusterSecrets(context.db)).toMatchObject([{ cluster: 'homes', name: 'db' }])
})

it('a new value gets a higher revision than hosts report, as after a restore of the coordinator', async () => {
  await set('home/db', VALUE)
  await apply(SPEC)
  await fixture.coordinator.context.db.deleteFrom('secret').where('id', 'like', '%/named/%').execute()
  expect((await set('home/db', 'other')).json).toMatchObject({ revision: 2 })
})

it("a one-cluster token sees and sets only its cluster's secrets, and a viewer sets none", async () => {
  await set('elsewhere/db', VALUE)
  const token = await fixture.coordinator.token('operator', { cluster: 'home' })
  const viewer = await fixture.coordinator.token('viewer')
  const responses = [
    await set('home/db', VALUE, token),
    await set('elsewhere/db', 'x', token),
    await set('home/db', 'x', viewer),
  ]
  expect(responses.map(({ status }) => status)).toEqual([200, 404, 403])
  expect(JSON.parse((await cli('get secrets -o json', '', token)).out)).toMatchObject([{ cluster: 'home' }])
})

it('only an admin may change a secret that is written into files on the hosts', async () => {
  await set('home/db', VALUE)
  await apply(
    `${SMALL_SPEC}registries: { configs: { example.com: { auth: { username: me, password: "\${secret:db}" } } } }`,
  )
  expect((await set('home/db', 'x', await fixture.coordinator.token('operator'))).json['message']).toContain(
    'used by registries, so only an admin',
  )
})
