import { call } from '@drover/test/kit/coordinator/call.ts'
import { SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { askRotation } from './rotate.ts'

/** Changing `repair.after` changes the spec without needing a step on any host. */
const withRepair = (after: string) => `${SMALL}repair: { after: ${after} }\n`

const world = useSite()
const api = (route: `${'GET' | 'POST'} /${string}`, body?: object) =>
  call(world.coordinator, route, { token: world.admin, ...(body === undefined ? {} : { body }) })
const cluster = () => {
  const row = world.coordinator.context.world.clusters.get('home')
  if (row === undefined) throw new Error('no cluster')
  return row
}
const finish = async (plan: Awaited<ReturnType<typeof api>>) => {
  world.coordinator.clock.advance(1_000)
  expect(await world.approve(plan)).toMatchObject({ status: 201 })
  await world.until('done')
  await step(world.coordinator, world.site)
}
const REFUSED = { status: 409, json: { code: 'forecast.stale' } }

describe('a plan created before another plan was approved', () => {
  beforeEach(async () => finish(await world.forecast()))

  it("is rejected, so it can't undo a spec change that needed no step", async () => {
    const old = await world.forecast(withRepair('30m'))
    await finish(await world.forecast(withRepair('15m')))
    const answer = await world.approve(old)
    expect(answer).toMatchObject(REFUSED)
    expect(answer.text).toContain('admin-person has approved another plan')
    expect(cluster().spec.repair).toEqual({ after: '15m' })
  })

  it('is rejected after a rotation, although the spec is unchanged', async () => {
    const old = await world.forecast(withRepair('30m'))
    await finish(await api('POST /api/v1/clusters/home/rotation', { what: 'certificates' }))
    const answer = await world.approve(old)
    expect([answer.status, answer.text]).toEqual([409, expect.stringContaining('another plan')])
  })

  it('is shown as out of date even if it is the newest plan', async () => {
    const first = await world.forecast(withRepair('30m'))
    const second = String((await world.forecast(withRepair('15m'))).json['id'])
    expect((await api('GET /api/v1/clusters/home')).text).toContain(second)
    await finish(first)
    expect((await api('GET /api/v1/clusters/home')).text).not.toContain(second)
    expect((await api(`GET /api/v1/forecasts/${second}/outline`)).json).toMatchObject({ state: 'overtaken' })
  })

  it('is rejected when the other approval happened while it was being created', async () => {
    const readBefore = cluster()
    await finish(await world.forecast(withRepair('15m')))
    const { row } = await askRotation(world.coordinator.context, readBefore, {
      what: 'certificates',
      by: 'policy',
    })
    expect(await api(`POST /api/v1/forecasts/${row.id}/approve`, { hash: row.hash })).toMatchObject(REFUSED)
    expect(cluster().spec.repair).toEqual({ after: '15m' })
  })

  it('is rejected even if version 0.1.0 stored it without a base revision', async () => {
    const old = await world.forecast(withRepair('30m'))
    await world.coordinator.context.db.updateTable('forecast').set({ base_revision: null }).execute()
    await finish(await world.forecast(withRepair('15m')))
    expect(await world.approve(old)).toMatchObject(REFUSED)
  })
})

it('rejects an old plan for a cluster that has since been created and deleted', async () => {
  const old = await world.forecast()
  await finish(await world.forecast())
  await finish(await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: [] }))
  const answer = await world.approve(old)
  expect([answer.status, answer.text]).toEqual([409, expect.stringContaining('another plan')])
})
