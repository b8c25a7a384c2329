import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, DROVER_LAYOUT, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'
import { readSchedule } from '../../facts/readers/agent.ts'
import { readSchedules } from '../../schedule/schedule-file.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['schedule.set']
const [SCHEDULE] = P.schedules
const order = (change: Partial<StepParams<'schedule.set'>> = {}, place = 0, createdAt = 1000): TypedOrder =>
  ({ ...orderForCase('schedule.set', place), createdAt, params: { ...P, ...change } }) as TypedOrder
const one = (change: object): StepParams<'schedule.set'>['schedules'] =>
  SCHEDULE === undefined ? [] : [{ ...SCHEDULE, ...change }]

describe('schedule.set', () => {
  it("stores the schedules in a root-only file, effective from the order's creation time", async () => {
    const root = await fresh('schedule.set')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { digest: expect.stringMatching(/^[0-9a-f]{64}$/) as string },
    })
    expect(statSync(`${root}${DROVER_LAYOUT.schedules}`).mode & 0o777).toBe(0o600)
    expect(await readSchedules(fakeHostAt(root))).toEqual({
      version: 1,
      cluster: 'home',
      since: 1000,
      schedules: P.schedules,
    })
    expect(await readSchedule(fakeHostAt(root))).toMatchObject({ fired: {} })
  })

  it("the schedules' start time stays when they are set again unchanged, and resets when they change", async () => {
    const root = await fresh('schedule.set')
    await executeStepOnFakeHost({ root, order: order() })
    await executeStepOnFakeHost({ root, order: order({}, 1, 2000) })
    expect(await readSchedules(fakeHostAt(root))).toMatchObject({ since: 1000 })
    await executeStepOnFakeHost({ root, order: order({ schedules: one({ keep: 3 }) }, 2, 3000) })
    expect(await readSchedules(fakeHostAt(root))).toMatchObject({ since: 3000, schedules: [{ keep: 3 }] })
  })

  it('the schedule.set step replaces a corrupt schedule file, and removes it for an empty list', async () => {
    const root = await fresh('schedule.set')
    const before = captureHostState(root)
    writeFileSync(`${root}${DROVER_LAYOUT.schedules}`, '{')
    expect(await readSchedule(fakeHostAt(root))).toBeNull()
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    writeFileSync(`${root}${DROVER_LAYOUT.fired}`, '{"snapshot":1}')
    expect(await readSchedule(fakeHostAt(root))).toMatchObject({ fired: { snapshot: 1 } })
    expect(await executeStepOnFakeHost({ root, order: order({ schedules: [] }, 1) })).toMatchObject({
      type: 'DONE',
      result: { digest: null },
    })
    expect(captureHostState(root)).toEqual(before)
  })

  it.each([
    ['a zone that is none', { schedules: one({ timeZone: 'Europe/Nowhere' }) }, 'schedule.unknown'],
    ['an expression that is none', { schedules: one({ cron: 'never' }) }, 'schedule.unknown'],
    ['another cluster', { cluster: ClusterNameSchema.parse('other') }, 'order.claim'],
  ] as const)('the schedule.set step refuses %s and writes no schedule file', async (_name, change, code) => {
    const root = await fresh('schedule.set')
    expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
    expect(existsSync(`${root}${DROVER_LAYOUT.schedules}`)).toBe(false)
  })

  it('the k3s.uninstall step removes the schedule file that schedule.set wrote', async () => {
    const root = await fresh('k3s.uninstall')
    await executeStepOnFakeHost({ root, order: order() })
    expect(readFileSync(`${root}${DROVER_LAYOUT.schedules}`, 'utf8')).toContain('home')
    expect(await executeStepOnFakeHost({ root, order: orderForCase('k3s.uninstall') })).toMatchObject({
      type: 'DONE',
    })
    expect(existsSync(`${root}${DROVER_LAYOUT.schedules}`)).toBe(false)
  })
})
