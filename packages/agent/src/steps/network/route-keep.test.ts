import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { FALLBACK_ROUTE } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { addRoute, SYSTEM_DEFAULT_ROUTE } from '@drover/test/kit/fake-host/sim-route.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { renderRouteUnit } from '../../core/linux/default-route.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const order = orderForCase('route.keep')

describe('route.keep', () => {
  it('the route.keep step adds a fallback default route and enables a unit that restores it at boot', async () => {
    const root = await fresh('route.keep')
    expect(await executeStepOnFakeHost({ root, order })).toMatchObject({
      type: 'DONE',
      result: { route: 'ours' },
    })
    expect(readFileSync(`${root}${FALLBACK_ROUTE.unitFile}`, 'utf8')).toBe(
      renderRouteUnit(STEP_TEST_PARAMS['route.keep']),
    )
    expect(await fakeHostAt(root).units.state(FALLBACK_ROUTE.unit)).toMatchObject({
      active: 'active',
      enabled: true,
    })
  })

  it('changes nothing when the host has its own default route', async () => {
    const root = await fresh('route.keep')
    addRoute(root, SYSTEM_DEFAULT_ROUTE)
    const before = captureHostState(root)
    expect(await executeStepOnFakeHost({ root, order })).toMatchObject({
      type: 'DONE',
      result: { route: 'real' },
    })
    expect(captureHostState(root)).toEqual(before)
  })

  it('the route.keep step adds no fallback route if the host gets its own default route meanwhile', async () => {
    const root = await fresh('route.keep')
    const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      if (name === 'units.start') addRoute(root, SYSTEM_DEFAULT_ROUTE)
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({
      type: 'DONE',
      result: { route: 'real' },
    })
    expect(existsSync(`${root}/sys/class/net/${FALLBACK_ROUTE.link}`)).toBe(false)
  })

  it('refuses to overwrite addresses or a unit that Drover did not create', async () => {
    const used = await fresh('route.keep')
    addRoute(used, { iface: 'eth1', dst: '007100CB', mask: '00FFFFFF', metric: 0 })
    expect(await executeStepOnFakeHost({ root: used, order })).toMatchObject({
      type: 'FAILED',
      code: 'route.taken',
      undone: 'nothing-to-undo',
      message: expect.stringContaining('203.0.113.0/24 dev eth1') as string,
    })
    const named = await fresh('route.keep')
    writeFileSync(`${named}${FALLBACK_ROUTE.unitFile}`, '[Service]\n')
    expect(await executeStepOnFakeHost({ root: named, order })).toMatchObject({
      type: 'FAILED',
      code: 'route.taken',
    })
    expect(readFileSync(`${named}${FALLBACK_ROUTE.unitFile}`, 'utf8')).toBe('[Service]\n')
  })

  it('the route.keep step is rolled back when the systemd unit that adds the route fails', async () => {
    const root = await fresh('route.keep')
    const before = captureHostState(root)
    const real = fakeHostAt(root)
    const isThere = (path: string): boolean => existsSync(`${root}${path}`)
    const start = async (unit: string): Promise<void> => {
      await real.units.start(unit)
      await real.tools.change('ip', ['link', 'delete', 'dev', FALLBACK_ROUTE.link])
    }
    const state = async (name: string) => ({
      ...(await real.units.state(name)),
      ...(!isThere(`/sys/class/net/${FALLBACK_ROUTE.link}`) && isThere(FALLBACK_ROUTE.unitFile)
        ? { active: 'failed' }
        : {}),
    })
    const host = withHostOverrides(real, { units: { start, state } })
    expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({
      type: 'FAILED',
      code: 'step.tool',
      undone: 'undone',
    })
    expect(captureHostState(root)).toEqual(before)
  })
})
