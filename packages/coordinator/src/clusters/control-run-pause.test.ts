import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { connectAllHosts, runStateOf, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const { startRun, ledger, until } = fixture

const controlRun = (run: string, verb: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/runs/${run}/${verb}`, { token: fixture.admin, body: {} })

const seconds = async (count: number): Promise<void> => {
  for (let second = 0; second < count; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
}

it('a paused run sends nothing new until it is resumed, even after a coordinator restart', async () => {
  const run = await startRun()
  await seconds(2)
  expect(await controlRun(run, 'pause')).toMatchObject({
    status: 200,
    json: { state: 'paused', endedAt: null, said: { code: 'run.paused' } },
  })
  expect(await controlRun(run, 'pause')).toMatchObject({ status: 200, json: { state: 'paused' } })
  await seconds(3)
  const done = ledger()
  expect(done).not.toEqual([])

  const { root, clock } = fixture.coordinator
  await fixture.coordinator.stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  await connectAllHosts(fixture.coordinator, fixture.site)
  await seconds(10)
  expect([runStateOf(fixture.coordinator), ledger()]).toEqual(['paused', done])

  expect(await controlRun(run, 'resume')).toMatchObject({
    status: 200,
    json: { state: 'running', said: null },
  })
  await until('done')
  expect(ledger().length).toBeGreaterThan(done.length)
  expect(await controlRun(run, 'pause')).toMatchObject({ status: 409, json: { code: 'run.not-open' } })
  expect(await controlRun(run, 'resume')).toMatchObject({ status: 409 })
})

it('a paused run can be cancelled, and a cancelled run can be retried but not resumed', async () => {
  const run = await startRun()
  await seconds(1)
  expect(await controlRun(run, 'pause')).toMatchObject({ json: { state: 'paused' } })
  expect(await controlRun(run, 'cancel')).toMatchObject({ json: { state: 'cancelled' } })
  expect(await controlRun(run, 'resume')).toMatchObject({
    status: 409,
    json: { message: `run ${run} isn't paused: it is cancelled` },
  })
  expect(await controlRun(run, 'retry')).toMatchObject({ json: { state: 'running' } })
})
