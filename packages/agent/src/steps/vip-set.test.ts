import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { manifestPath, type StepParams, type TypedOrder, VIP, vipText } from '@drover/protocol'
import { carryOut, pictureOf } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf, PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { standIn } from '@drover/test/kit/fake-host/stand-in.ts'
import { describe, expect, it } from 'vitest'
import { readVip } from '../host/read/vip.ts'

const fresh = createModels()
const P = PARAMS['vip.set']
const PART = P.vip
const order = (vip: StepParams<'vip.set'>['vip'] = PART, place = 0): TypedOrder =>
  ({ ...orderOf('vip.set', place), params: { ...P, vip } }) as TypedOrder

describe('vip.set', () => {
  it('installs a keepalived config and service, and reports them in the facts', async () => {
    const root = await fresh('vip.set')
    expect(await readVip(hostOf(root))).toEqual({ text: null, holds: false, lacks: null })
    expect(await carryOut({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { address: '10.0.0.50' },
    })
    expect(await hostOf(root).units.state(VIP.unit)).toMatchObject({ active: 'active', enabled: true })
    const host = standIn(hostOf(root), {
      tools: {
        read: async () => ({ code: 0, stdout: '2: eth0 inet 10.0.0.50/32', stderr: '', timedOut: false }),
      },
    })
    expect(await readVip(host)).toEqual({ text: vipText(PART), holds: true, lacks: null })
  })

  it('reloads a running keepalived instead of restarting it when the peers change', async () => {
    const root = await fresh('vip.set')
    await carryOut({ root, order: order() })
    const asked: string[] = []
    const real = hostOf(root)
    const host = standIn(real, {
      units: {
        start: async (unit) => void asked.push(`start ${unit}`),
        stop: async (unit) => void asked.push(`stop ${unit}`),
      },
      tools: {
        change: async (tool, args) => {
          asked.push([tool, ...args].join(' '))
          return real.tools.change(tool, args)
        },
      },
    })
    const other = PART === null ? null : { ...PART, peers: ['10.0.0.14'] }
    expect(await carryOut({ root, order: order(other, 1), host })).toMatchObject({ type: 'DONE' })
    expect(asked).toEqual([`systemctl reload ${VIP.unit}`])
    expect(readFileSync(`${root}${VIP.config}`, 'utf8')).toContain('        10.0.0.14\n')
  })

  it('removes all files when the host no longer shares the virtual IP', async () => {
    const root = await fresh('vip.set')
    const before = pictureOf(root)
    await carryOut({ root, order: order() })
    expect(await carryOut({ root, order: order(null, 1) })).toMatchObject({
      type: 'DONE',
      result: { address: null },
    })
    expect(existsSync(`${root}${VIP.config}`)).toBe(false)
    expect(pictureOf(root)).toMatchObject(before)
  })

  it('reports the virtual IP as unconfigured when keepalived is stopped or its config was changed', async () => {
    const root = await fresh('vip.set')
    await carryOut({ root, order: order() })
    await hostOf(root).units.stop(VIP.unit)
    expect(await readVip(hostOf(root))).toMatchObject({ text: null })
    await hostOf(root).units.start(VIP.unit)
    expect(await readVip(hostOf(root))).toMatchObject({ text: vipText(PART) })
    writeFileSync(`${root}${VIP.config}`, '')
    expect(await readVip(hostOf(root))).toMatchObject({ text: null })
  })

  it('reports whether the host holds a pod-managed virtual IP, using the address in its manifest', async () => {
    const root = await fresh('vip.set')
    const path = `${root}${manifestPath(VIP.manifest)}`
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '            - { name: address, value: "10.0.0.51" }\n')
    const host = standIn(hostOf(root), {
      tools: {
        read: async (_tool, args) => ({
          code: 0,
          stdout: args.includes('10.0.0.51/32') ? '2: eth0 inet 10.0.0.51/32' : '',
          stderr: '',
          timedOut: false,
        }),
      },
    })
    expect(await readVip(host)).toMatchObject({ text: null, holds: true })
    expect(await readVip(hostOf(root))).toMatchObject({ text: null, holds: false })
  })

  it('names missing packages, and does not overwrite a unit that Drover did not write', async () => {
    const root = await fresh('vip.set')
    rmSync(`${root}/usr/sbin/keepalived`)
    expect(await readVip(hostOf(root))).toMatchObject({ lacks: 'keepalived' })
    expect(await carryOut({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'vip.tools',
      message: expect.stringContaining('keepalived') as string,
    })
    writeFileSync(`${root}${VIP.unitFile}`, '[Service]\n')
    expect(await carryOut({ root, order: order(PART, 1) })).toMatchObject({
      type: 'FAILED',
      code: 'vip.taken',
    })
    expect(readFileSync(`${root}${VIP.unitFile}`, 'utf8')).toBe('[Service]\n')
  })
})
