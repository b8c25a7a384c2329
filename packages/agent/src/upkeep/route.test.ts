import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { DROVER, ROUTE } from '@drover/protocol'
import { carryOut, pictureOf } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf } from '@drover/test/contracts/step/step-case.ts'
import {
  addRoute,
  addServiceRoute,
  dropRoutesOf,
  REAL_DEFAULT,
} from '@drover/test/kit/fake-host/sim-route.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { lookAfter } from './look-after.ts'
import { route } from './route.ts'

const fresh = createModels()
const kept = async (): Promise<string> => {
  const root = await fresh('route.keep')
  await carryOut({ root, order: orderOf('route.keep') })
  return root
}
const table = (root: string): string => readFileSync(`${root}/proc/net/route`, 'utf8')

/** Runs one drift check of the route. Returns true if something was repaired. */
const keepRoute = async (host: HostWriter, isAtRest = true): Promise<boolean> => {
  const said: string[] = []
  const follow = () => () => undefined
  const { read } = lookAfter(route)({
    host,
    isAtRest: () => isAtRest,
    follow,
    log: (line) => said.push(line),
  })
  await read()
  return said.length > 0
}

describe("drift repair of Drover's default route", () => {
  it('does nothing when no route was ordered or the routes are intact', async () => {
    const bare = await fresh('route.keep')
    expect(await keepRoute(hostOf(bare))).toBe(false)
    expect(await keepRoute(hostOf(await kept()))).toBe(false)
  })

  it("removes Drover's routes when a real default route appears, and recreates them when it disappears", async () => {
    const root = await kept()
    const before = { picture: pictureOf(root), table: table(root) }
    addRoute(root, REAL_DEFAULT)
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect(table(root)).not.toContain(String(ROUTE.metric))
    expect(existsSync(`${root}/sys/class/net/${ROUTE.link}`)).toBe(false)
    expect(await keepRoute(hostOf(root))).toBe(false)
    dropRoutesOf(root, 'eth0')
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect({ picture: pictureOf(root), table: table(root) }).toEqual(before)
  })

  it('recreates the routes after the link or the service route is deleted', async () => {
    const root = await kept()
    const before = table(root)
    await hostOf(root).tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect(table(root)).toBe(before)
    dropRoutesOf(root, 'eth0')
    expect(table(root)).not.toBe(before)
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect(table(root)).toBe(before)
  })

  it('removes the link even if the unit did not create it', async () => {
    const root = await kept()
    await hostOf(root).units.stop(ROUTE.unit)
    addRoute(root, { iface: ROUTE.link, dst: '00000000', mask: '00000000', metric: ROUTE.metric })
    addServiceRoute(root, 'eth0')
    addRoute(root, REAL_DEFAULT)
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect(table(root)).not.toContain(ROUTE.link)
    expect(await keepRoute(hostOf(root))).toBe(false)
  })

  it('reports the route state after the repair', async () => {
    const root = await kept()
    const tools = { isAtRest: () => true, follow: () => () => undefined, log: () => undefined }
    await hostOf(root).tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
    expect(await lookAfter(route)({ host: hostOf(root), ...tools }).read()).toBe('ours')
    addRoute(root, REAL_DEFAULT)
    expect(await lookAfter(route)({ host: hostOf(root), ...tools }).read()).toBe('real')
  })

  it('changes nothing while an order is running or under a VETO', async () => {
    const root = await kept()
    addRoute(root, REAL_DEFAULT)
    expect(await keepRoute(hostOf(root), false)).toBe(false)
    mkdirSync(`${root}/etc/drover`, { recursive: true })
    writeFileSync(`${root}${DROVER.veto}`, '')
    expect(await keepRoute(hostOf(root))).toBe(false)
    expect(table(root)).toContain(ROUTE.link)
  })
})
