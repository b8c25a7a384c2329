import { setTimeout as pause } from 'node:timers/promises'
import { beforeEach, expect, it } from 'vitest'
import { type ApiRole, type Order, STEPS } from '@drover/protocol'
import { createKubeconfigKey, type PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { processOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { runTask } from '../../fleet/task-runner.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import { updateRecords } from './records.ts'
import { KUBECONFIG_TASK } from './revoke.ts'
import { readSettingOrDefault } from '../../store/settings.ts'

const PATH = '/api/v1/clusters/home/kubeconfigs'
const fixture = useSite()
const context = () => fixture.coordinator.context
const server = () => fixture.site.hosts[0] as (typeof fixture.site.hosts)[number]

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
})

/** Lets the server run its orders until the promise settles. */
const served = async <T>(promise: Promise<T>): Promise<T> => {
  const resolved = promise.then(() => true)
  while (!(await Promise.race([resolved, pause(5, false)])))
    await processOrders(fixture.coordinator, server(), fixture.site.nodes)
  return promise
}

const api = (line: Parameters<typeof callApi>[1], token = fixture.admin, body?: object) =>
  served(callApi(fixture.coordinator, line, { token, body }))
const requestFor = async (user: string): Promise<string> =>
  (await createKubeconfigKey(crypto.subtle, user)).request
const issue = async (body: object = {}, token = fixture.admin) =>
  api(`POST ${PATH}`, token, { user: 'anna', role: 'view', request: await requestFor('anna'), ...body })
const tokenOf = (role: ApiRole, owner = 'anna', more = {}) =>
  fixture.coordinator.token(role, { owner, ...more })
const states = async () =>
  ((await api(`GET ${PATH}`)).json as unknown as PersonalKubeconfig[]).map(({ state }) => state)
const tick = () => served(runTask(context(), KUBECONFIG_TASK))
const revocations = () =>
  server()
    .ledger.filter(({ kind }: Order) => kind === 'kubeconfig.revoke')
    .map(({ params }) => STEPS['kubeconfig.revoke'].params.parse(params))

it('a token gets no more than its role, name, cluster and lifetime allow', async () => {
  const viewer = await tokenOf('viewer')
  const operator = await tokenOf('operator')
  const brief = await tokenOf('admin', 'anna', { expiresAt: fixture.coordinator.clock.now() + 3_600_000 })
  const refused = [
    await issue({ role: 'edit' }, viewer),
    await issue({ role: 'admin' }, operator),
    await issue({}, await tokenOf('operator', 'ben')),
    await issue({ forMinutes: 61 }, brief),
    await issue({}, await tokenOf('admin', 'anna', { cluster: 'other' })),
    await issue({ request: await requestFor('ben') }),
    await issue({ user: 'system:admin', request: await requestFor('system:admin') }),
  ]
  expect(refused.map(({ status }) => status)).toEqual([403, 403, 403, 403, 404, 400, 400])
  expect(await states()).toEqual([])
  expect([(await issue({}, viewer)).status, (await issue({ role: 'edit' }, operator)).status]).toEqual([
    201, 201,
  ])
  expect((await issue({}, brief)).json).toMatchObject({
    expiresAt: fixture.coordinator.clock.now() + 3_600_000,
  })
})

it('a revoked kubeconfig is audited, stays revoked, and its key gets no second certificate', async () => {
  const request = await requestFor('anna')
  const id = String((await issue({ request, role: 'admin' })).json['id'])
  expect((await api(`DELETE ${PATH}/anna`, await tokenOf('operator', 'ben'))).status).toBe(403)
  expect((await api(`DELETE ${PATH}/anna`)).json).toMatchObject([{ id, state: 'revoked' }])
  expect([(await issue({ request })).status, (await issue()).status]).toEqual([409, 201])
  expect([await states(), revocations()]).toMatchObject([['revoked', 'active'], [{ remove: [id] }]])
  expect((await api('GET /api/v1/audit')).json).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ outcome: 'done', on: `home to anna with the role admin (${id})` }),
      expect.objectContaining({ outcome: 'done', what: 'kubeconfig.revoke', on: 'home/anna' }),
    ]),
  )
})

it('a revocation that no server can carry out is finished later, and repeated after a restore', async () => {
  const revoked = (await issue()).json['id']
  const kept = (await issue()).json['id']
  server().script = () => ({ code: 'step.tool', message: 'no API' })
  expect((await api(`DELETE ${PATH}/${String(revoked)}`)).json).toMatchObject({ code: 'kubeconfig.pending' })
  expect(await states()).toEqual(['revoking', 'active'])
  server().script = () => null
  await tick()
  expect(await states()).toEqual(['revoked', 'active'])
  const { claim } = server().facts
  server().facts = { ...server().facts, claim: claim && { ...claim, incarnation: 2 } }
  await advanceOneSecond(fixture.coordinator, fixture.site)
  await tick()
  await tick()
  expect(revocations().slice(2)).toMatchObject([{ incarnation: 2, remove: [revoked], find: [kept] }])
})

it("a snapshot's restore gets the users that are revoked when its step is sent", async () => {
  const revoked = String((await issue()).json['id'])
  await issue()
  const snapshots = { saved: { cluster: 'home', incarnation: 1 } }
  server().facts = { ...server().facts, snapshots }
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const plan = await api('POST /api/v1/clusters/home/restoration', fixture.admin, { snapshot: 'saved' })
  await api(`DELETE ${PATH}/${revoked}`)
  await fixture.approve(plan)
  await fixture.until('done')
  expect(server().ledger.find(({ kind }) => kind === 'k3s.restore')?.params).toMatchObject({
    revokedUsers: [`drover:anna:${revoked}`],
  })
})

it('a kubeconfig ends with its token, and is forgotten once it has expired and its binding is gone', async () => {
  const token = await tokenOf('viewer')
  const ids = [
    (await issue({ forMinutes: 10 }, token)).json['id'],
    (await issue({ forMinutes: 10 })).json['id'],
  ]
  await api('DELETE /api/v1/access/own', token)
  await tick()
  expect(await states()).toEqual(['revoked', 'active'])
  fixture.coordinator.clock.advance(600_000)
  await tick()
  expect(revocations().map(({ remove }) => remove)).toEqual([ids.slice(0, 1), ids])
  expect(await readSettingOrDefault(context().db, 'kubeconfigs')).toEqual({})
})

it("a host's policy and an old Drover agent each give their own error, and no kubeconfig", async () => {
  server().script = () => ({ code: 'order.policy', message: 'deny_types includes kubeconfig.issue' })
  expect((await issue()).json).toMatchObject({ code: 'kubeconfig.denied' })
  applyChanges(context().state, {
    hosts: [...context().state.hosts.values()].map((one) => ({ ...one, capability: 5 })),
  })
  expect((await issue()).json).toMatchObject({ code: 'host.old-agent' })
  expect(await states()).toEqual([])
})

it('an everyday kubeconfig is for admins, and lasts as long as their token', async () => {
  const expiresAt = fixture.coordinator.clock.now() + 100 * 86_400_000
  const everyday = (token: string) => issue({ everyday: true }, token)
  expect((await everyday(await tokenOf('operator'))).status).toBe(403)
  expect((await everyday(await tokenOf('admin', 'anna', { expiresAt }))).json).toMatchObject({ expiresAt })
})

/** Issues a kubeconfig for anna, and stores `count` of them with these changes. */
const fillRecords = async (count: number, changes: Partial<KubeconfigRecord> = {}): Promise<void> => {
  await issue()
  await updateRecords(context(), context().state.clusters.get('home') as ClusterRow, ([first]) =>
    Array.from({ length: count }, (_, at) => ({
      ...(first as KubeconfigRecord),
      id: `${String(first?.id.slice(0, -4))}${String(at).padStart(4, '0')}`,
      ...changes,
    })),
  )
}

it('revoked kubeconfigs make room for new ones, and one revocation ends all of them', async () => {
  await fillRecords(200)
  expect(JSON.stringify((await issue()).json)).toContain('drover kubeconfig home --revoke anna')
  await api(`DELETE ${PATH}/anna`)
  expect((await issue()).status).toBe(201)
  await api(`DELETE ${PATH}/anna`)
  expect(await states()).toEqual(Array.from({ length: 201 }, () => 'revoked'))
})

it('the revoked kubeconfigs of a user are limited too', async () => {
  await fillRecords(1000, { revokedAt: 1 })
  expect(JSON.stringify((await issue()).json)).toMatch(/1000 kubeconfigs .* wait until \d{4}-/)
})
