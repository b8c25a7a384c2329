import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, FALLBACK_ROUTE } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import {
  addRoute,
  addServiceRoute,
  dropRoutesOf,
  SYSTEM_DEFAULT_ROUTE,
} from '@drover/test/kit/fake-host/sim-route.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { watchDrift } from './watch-drift.ts'
import { routeDriftRepair } from './route.ts'

const fresh = createPreparedHostFactory()
const hostWithRoute = async (): Promise<string> => {
  const root = await fresh('route.keep')
  await executeStepOnFakeHost({ root, order: orderForCase('route.keep') })
  return root
}
const table = (root: string): string => readFileSync(`${root}/proc/net/route`, 'utf8')

/** Runs one drift check of the route. Returns true if something was repaired. */
const repairRoute = async (host: HostWriter, isAtRest = true): Promise<boolean> => {
  const logged: string[] = []
  const monitor = () => () => undefined
  const { read } = watchDrift(routeDriftRepair)({
    host,
    isAtRest: () => isAtRest,
    monitor,
    log: (line) => logged.push(line),
  })
  await read()
  return logged.length > 0
}

describe("drift repair of Drover's default route", () => {
  it('route repair does nothing if Drover never set up a route, or its routes are intact', async () => {
    const bare = await fresh('route.keep')
    expect(await repairRoute(fakeHostAt(bare))).toBe(false)
    expect(await repairRoute(fakeHostAt(await hostWithRoute()))).toBe(false)
  })

  it("removes Drover's fallback routes while the host has its own default route, then recreates them", async () => {
    const root = await hostWithRoute()
    const before = { picture: captureHostState(root), table: table(root) }
    addRoute(root, SYSTEM_DEFAULT_ROUTE)
    expect(await repairRoute(fakeHostAt(root))).toBe(true)
    expect(table(root)).not.toContain(String(FALLBACK_ROUTE.metric))
    expect(existsSync(`${root}/sys/class/net/${FALLBACK_ROUTE.link}`)).toBe(false)
    expect(await repairRoute(fakeHostAt(root))).toBe(false)
    dropRoutesOf(root, 'eth0')
    expect(await repairRoute(fakeHostAt(root))).toBe(true)
    expect({ picture: captureHostState(root), table: table(root) }).toEqual(before)
  })

  it('recreates the routes after the link or the service route is deleted', async () => {
    const root = await hostWithRoute()
    const before = table(root)
    await fakeHostAt(root).tools.change('ip', ['link', 'delete', 'dev', FALLBACK_ROUTE.link])
    expect(await repairRoute(fakeHostAt(root))).toBe(true)
    expect(table(root)).toBe(before)
    dropRoutesOf(root, 'eth0')
    expect(table(root)).not.toBe(before)
    expect(await repairRoute(fakeHostAt(root))).toBe(true)
    expect(table(root)).toBe(before)
  })

  it("route repair removes Drover's unneeded dummy interface even if its unit didn't create it", async () => {
    const root = await hostWithRoute()
    await fakeHostAt(root).units.stop(FALLBACK_ROUTE.unit)
    addRoute(root, {
      iface: FALLBACK_ROUTE.link,
      dst: '00000000',
      mask: '00000000',
      metric: FALLBACK_ROUTE.metric,
    })
    addServiceRoute(root, 'eth0')
    addRoute(root, SYSTEM_DEFAULT_ROUTE)
    expect(await repairRoute(fakeHostAt(root))).toBe(true)
    expect(table(root)).not.toContain(FALLBACK_ROUTE.link)
    expect(await repairRoute(fakeHostAt(root))).toBe(false)
  })

  it('the route fact shows the state after a repair, not before it', async () => {
    const root = await hostWithRoute()
    const tools = { isAtRest: () => true, monitor: () => () => undefined, log: () => undefined }
    await fakeHostAt(root).tools.change('ip', ['link', 'delete', 'dev', FALLBACK_ROUTE.link])
    expect(await watchDrift(routeDriftRepair)({ host: fakeHostAt(root), ...tools }).read()).toBe('ours')
    addRoute(root, SYSTEM_DEFAULT_ROUTE)
    expect(await watchDrift(routeDriftRepair)({ host: fakeHostAt(root), ...tools }).read()).toBe('real')
  })

  it('route repair changes nothing while a step is running or the VETO file exists', async () => {
    const root = await hostWithRoute()
    addRoute(root, SYSTEM_DEFAULT_ROUTE)
    expect(await repairRoute(fakeHostAt(root), false)).toBe(false)
    mkdirSync(`${root}/etc/drover`, { recursive: true })
    writeFileSync(`${root}${DROVER_LAYOUT.veto}`, '')
    expect(await repairRoute(fakeHostAt(root))).toBe(false)
    expect(table(root)).toContain(FALLBACK_ROUTE.link)
  })
})
