import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { ROUTE } from '@drover/protocol'
import { carryOut, pictureOf } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf, PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { addRoute, REAL_DEFAULT } from '@drover/test/kit/fake-host/sim-route.ts'
import { standIn } from '@drover/test/kit/fake-host/stand-in.ts'
import { describe, expect, it } from 'vitest'
import { renderRouteUnit } from '../core/route/unit.ts'
import { wrapChanges } from '../host/wrap.ts'

const fresh = createModels()
const order = orderOf('route.keep')

describe('route.keep', () => {
  it('creates the routes and enables the unit that restores them at boot', async () => {
    const root = await fresh('route.keep')
    expect(await carryOut({ root, order })).toMatchObject({ type: 'DONE', result: { route: 'ours' } })
    expect(readFileSync(`${root}${ROUTE.unitFile}`, 'utf8')).toBe(renderRouteUnit(PARAMS['route.keep']))
    expect(await hostOf(root).units.state(ROUTE.unit)).toMatchObject({ active: 'active', enabled: true })
  })

  it('changes nothing when the host has its own default route', async () => {
    const root = await fresh('route.keep')
    addRoute(root, REAL_DEFAULT)
    const before = pictureOf(root)
    expect(await carryOut({ root, order })).toMatchObject({ type: 'DONE', result: { route: 'real' } })
    expect(pictureOf(root)).toEqual(before)
  })

  it('yields to a real default route that appears during the step', async () => {
    const root = await fresh('route.keep')
    const host = wrapChanges(hostOf(root), async (name, _what, go) => {
      if (name === 'units.start') addRoute(root, REAL_DEFAULT)
      return go()
    })
    expect(await carryOut({ root, order, host })).toMatchObject({ type: 'DONE', result: { route: 'real' } })
    expect(existsSync(`${root}/sys/class/net/${ROUTE.link}`)).toBe(false)
  })

  it('refuses to overwrite addresses or a unit that Drover did not create', async () => {
    const used = await fresh('route.keep')
    addRoute(used, { iface: 'eth1', dst: '007100CB', mask: '00FFFFFF', metric: 0 })
    expect(await carryOut({ root: used, order })).toMatchObject({
      type: 'FAILED',
      code: 'route.taken',
      undone: 'nothing-to-undo',
      message: expect.stringContaining('203.0.113.0/24 dev eth1') as string,
    })
    const named = await fresh('route.keep')
    writeFileSync(`${named}${ROUTE.unitFile}`, '[Service]\n')
    expect(await carryOut({ root: named, order })).toMatchObject({ type: 'FAILED', code: 'route.taken' })
    expect(readFileSync(`${named}${ROUTE.unitFile}`, 'utf8')).toBe('[Service]\n')
  })

  it('rolls back when the route unit fails', async () => {
    const root = await fresh('route.keep')
    const before = pictureOf(root)
    const real = hostOf(root)
    const isThere = (path: string): boolean => existsSync(`${root}${path}`)
    const start = async (unit: string): Promise<void> => {
      await real.units.start(unit)
      await real.tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
    }
    const state = async (name: string) => ({
      ...(await real.units.state(name)),
      ...(!isThere(`/sys/class/net/${ROUTE.link}`) && isThere(ROUTE.unitFile) ? { active: 'failed' } : {}),
    })
    const host = standIn(real, { units: { start, state } })
    expect(await carryOut({ root, order, host })).toMatchObject({
      type: 'FAILED',
      code: 'step.tool',
      undone: 'undone',
    })
    expect(pictureOf(root)).toEqual(before)
  })
})
