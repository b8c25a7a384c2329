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

describe('the upkeep of the made route', () => {
  it('does nothing where no order had a route made, or where all is there', async () => {
    const bare = await fresh('route.keep')
    expect(await keepRoute(hostOf(bare))).toBe(false)
    expect(await keepRoute(hostOf(await kept()))).toBe(false)
  })

  it('takes the made routes away when a real one appears, and makes them again when it goes', async () => {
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

  it('makes them anew where somebody took the link or the service route away', async () => {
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

  it('takes the link away also where the unit is not what made it', async () => {
    const root = await kept()
    await hostOf(root).units.stop(ROUTE.unit)
    addRoute(root, { iface: ROUTE.link, dst: '00000000', mask: '00000000', metric: ROUTE.metric })
    addServiceRoute(root, 'eth0')
    addRoute(root, REAL_DEFAULT)
    expect(await keepRoute(hostOf(root))).toBe(true)
    expect(table(root)).not.toContain(ROUTE.link)
    expect(await keepRoute(hostOf(root))).toBe(false)
  })

  it('tells what the host has once it was put right', async () => {
    const root = await kept()
    const tools = { isAtRest: () => true, follow: () => () => undefined, log: () => undefined }
    await hostOf(root).tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
    expect(await lookAfter(route)({ host: hostOf(root), ...tools }).read()).toBe('ours')
    addRoute(root, REAL_DEFAULT)
    expect(await lookAfter(route)({ host: hostOf(root), ...tools }).read()).toBe('real')
  })

  it('changes nothing while orders are carried out, nor under a VETO or against the policy', async () => {
    const root = await kept()
    addRoute(root, REAL_DEFAULT)
    expect(await keepRoute(hostOf(root), false)).toBe(false)
    mkdirSync(`${root}/etc/drover`, { recursive: true })
    writeFileSync(`${root}${DROVER.veto}`, '')
    expect(await keepRoute(hostOf(root))).toBe(false)
    expect(table(root)).toContain(ROUTE.link)
  })
})
