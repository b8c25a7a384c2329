import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { planRotation } from '../plan-rotation.ts'

/** Changing `repair.after` changes the spec without needing a step on any host. */
const withRepair = (after: string) => `${SMALL_SPEC}repair: { after: ${after} }\n`

const fixture = useSite()
const api = (route: `${'GET' | 'POST'} /${string}`, body?: object) =>
  callApi(fixture.coordinator, route, { token: fixture.admin, ...(body === undefined ? {} : { body }) })
const cluster = () => {
  const row = fixture.coordinator.context.state.clusters.get('home')
  if (row === undefined) throw new Error('no cluster')
  return row
}
const finish = async (plan: Awaited<ReturnType<typeof api>>) => {
  fixture.coordinator.clock.advance(1_000)
  expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  await fixture.until('done')
  await advanceOneSecond(fixture.coordinator, fixture.site)
}
const REFUSED = { status: 409, json: { code: 'forecast.stale' } }

describe('a plan created before another plan was approved', () => {
  beforeEach(async () => finish(await fixture.forecast()))

  it('a plan that predates another approval is rejected, even if that one changed nothing on hosts', async () => {
    const old = await fixture.forecast(withRepair('30m'))
    await finish(await fixture.forecast(withRepair('15m')))
    const answer = await fixture.approve(old)
    expect(answer).toMatchObject(REFUSED)
    expect(answer.text).toContain('admin-person has approved another plan')
    expect(cluster().spec.repair).toEqual({ after: '15m' })
  })

  it('a plan that predates a certificate rotation is rejected, although the spec is unchanged', async () => {
    const old = await fixture.forecast(withRepair('30m'))
    await finish(await api('POST /api/v1/clusters/home/rotation', { what: 'certificates' }))
    const answer = await fixture.approve(old)
    expect([answer.status, answer.text]).toEqual([409, expect.stringContaining('another plan')])
  })

  it('the newest plan is shown as out of date once an older plan is approved', async () => {
    const first = await fixture.forecast(withRepair('30m'))
    const second = String((await fixture.forecast(withRepair('15m'))).json['id'])
    expect((await api('GET /api/v1/clusters/home')).text).toContain(second)
    await finish(first)
    expect((await api('GET /api/v1/clusters/home')).text).not.toContain(second)
    expect((await api(`GET /api/v1/forecasts/${second}/outline`)).json).toMatchObject({ state: 'overtaken' })
  })

  it('a plan is rejected if another plan was approved while it was being created', async () => {
    const readBefore = cluster()
    await finish(await fixture.forecast(withRepair('15m')))
    const { row } = await planRotation(fixture.coordinator.context, readBefore, {
      what: 'certificates',
      by: 'policy',
    })
    expect(await api(`POST /api/v1/forecasts/${row.id}/approve`, { hash: row.hash })).toMatchObject(REFUSED)
    expect(cluster().spec.repair).toEqual({ after: '15m' })
  })

  it('an outdated plan is rejected even if Drover 0.1.0 stored it without a base revision', async () => {
    const old = await fixture.forecast(withRepair('30m'))
    await fixture.coordinator.context.db.updateTable('forecast').set({ base_revision: null }).execute()
    await finish(await fixture.forecast(withRepair('15m')))
    expect(await fixture.approve(old)).toMatchObject(REFUSED)
  })
})

it('rejects an old plan for a cluster that has since been created and deleted', async () => {
  const old = await fixture.forecast()
  await finish(await fixture.forecast())
  await finish(await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: [] }))
  const answer = await fixture.approve(old)
  expect([answer.status, answer.text]).toEqual([409, expect.stringContaining('another plan')])
})

it("a new run's waits don't inherit the time for which the cluster has already waited", async () => {
  await finish(await fixture.forecast())
  const { state } = fixture.coordinator.context
  const plan = await fixture.forecast(withRepair('30m'))
  ;(state.waiting as Map<string, unknown>).set('home', new Map([['vote@two', 1]]))
  await fixture.approve(plan)
  expect(state.waiting.get('home')?.has('vote@two')).toBe(false)
})
