import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { connectSite, runState, step } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const world = useSite()
const { begin, ledger, until } = world

const steer = (run: string, verb: string): Promise<TestAnswer> =>
  call(world.coordinator, `POST /api/v1/runs/${run}/${verb}`, { token: world.admin, body: {} })

const seconds = async (count: number): Promise<void> => {
  for (let second = 0; second < count; second += 1) await step(world.coordinator, world.site)
}

it('a paused run sends nothing new until it is resumed, even after a coordinator restart', async () => {
  const run = await begin()
  await seconds(2)
  expect(await steer(run, 'pause')).toMatchObject({
    status: 200,
    json: { state: 'paused', endedAt: null, said: { code: 'run.paused' } },
  })
  expect(await steer(run, 'pause')).toMatchObject({ status: 200, json: { state: 'paused' } })
  await seconds(3)
  const done = ledger()
  expect(done).not.toEqual([])

  const { root, clock } = world.coordinator
  await world.coordinator.stop()
  world.coordinator = await startTestCoordinator({ root, clock })
  await connectSite(world.coordinator, world.site)
  await seconds(10)
  expect([runState(world.coordinator), ledger()]).toEqual(['paused', done])

  expect(await steer(run, 'resume')).toMatchObject({ status: 200, json: { state: 'running', said: null } })
  await until('done')
  expect(ledger().length).toBeGreaterThan(done.length)
  expect(await steer(run, 'pause')).toMatchObject({ status: 409, json: { code: 'run.not-open' } })
  expect(await steer(run, 'resume')).toMatchObject({ status: 409 })
})

it('a paused run can be cancelled, and a cancelled run can be retried but not resumed', async () => {
  const run = await begin()
  await seconds(1)
  expect(await steer(run, 'pause')).toMatchObject({ json: { state: 'paused' } })
  expect(await steer(run, 'cancel')).toMatchObject({ json: { state: 'cancelled' } })
  expect(await steer(run, 'resume')).toMatchObject({
    status: 409,
    json: { message: `run ${run} isn't paused: it is cancelled` },
  })
  expect(await steer(run, 'retry')).toMatchObject({ json: { state: 'running' } })
})
