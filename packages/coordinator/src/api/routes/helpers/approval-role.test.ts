import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { runStateOf, advanceOneSecond, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'

const fixture = useSite()
const tokens = { operator: '' }
beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  await advanceOneSecond(fixture.coordinator, fixture.site)
  tokens.operator = await fixture.coordinator.token('operator')
})
const post = (path: string, token: string, body?: object) =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token, ...(body === undefined ? {} : { body }) })

it('the operator role can approve and resume a certificate rotation', async () => {
  const { json } = await post('clusters/home/rotation', tokens.operator, { what: 'certificates' })
  const run = await post(`forecasts/${String(json['id'])}/approve`, tokens.operator, { hash: json['hash'] })
  expect(run.status).toBe(201)
  await post(`runs/${String(run.json['id'])}/pause`, tokens.operator)
  expect(await post(`runs/${String(run.json['id'])}/resume`, tokens.operator)).toMatchObject({ status: 200 })
})

it.each([
  ['cancel', 'retry', 'cancelled'],
  ['pause', 'resume', 'paused'],
])('after a cluster deletion is stopped with %s, only an admin can %s it', async (stop, goOn, state) => {
  const plan = await post('clusters/home/deletion', fixture.admin, { confirm: 'home', without: [] })
  const run = `runs/${String((await fixture.approve(plan)).json['id'])}`
  await post(`${run}/${stop}`, fixture.admin)
  expect(await post(`${run}/${goOn}`, tokens.operator)).toMatchObject({
    status: 403,
    json: { message: 'only the role admin can delete a cluster' },
  })
  expect(runStateOf(fixture.coordinator)).toBe(state)
  expect(await post(`${run}/${goOn}`, fixture.admin)).toMatchObject({ status: 200 })
})

it('an option that needs an admin is named in the plan, and needs none once it is approved', async () => {
  const approve = ({ json }: { json: Record<string, unknown> }) =>
    post(`forecasts/${String(json['id'])}/approve`, tokens.operator, { hash: json['hash'] })
  const risky = `${SMALL_SPEC}\nserverOptions: { write-kubeconfig-mode: 644 }\n`
  const plan = await fixture.forecast(risky)
  expect(JSON.stringify(plan.json)).toContain('finding.option.needs-admin')
  expect(await approve(plan)).toMatchObject({
    status: 403,
    json: { message: 'only the role admin can approve a change of write-kubeconfig-mode' },
  })
  await fixture.approve(plan)
  await fixture.until('done')
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const harmless = await fixture.forecast(`${risky}agentOptions: { kubelet-arg: [max-pods=50] }\n`)
  expect(await approve(harmless)).toMatchObject({ status: 201 })
})
