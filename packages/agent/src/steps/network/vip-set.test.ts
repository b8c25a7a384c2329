import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import {
  manifestPath,
  type StepParams,
  type TypedOrder,
  VIP_SETTINGS,
  serializeVipConfig,
} from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { readVip } from '../../host/read/vip.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['vip.set']
const PART = P.vip
const order = (vip: StepParams<'vip.set'>['vip'] = PART, place = 0): TypedOrder =>
  ({ ...orderForCase('vip.set', place), params: { ...P, vip } }) as TypedOrder

describe('vip.set', () => {
  it('installs a keepalived config and service, and reports them in the facts', async () => {
    const root = await fresh('vip.set')
    expect(await readVip(fakeHostAt(root))).toEqual({ text: null, holds: false, lacks: null })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { address: '10.0.0.50' },
    })
    expect(await fakeHostAt(root).units.state(VIP_SETTINGS.unit)).toMatchObject({
      active: 'active',
      enabled: true,
    })
    const host = withHostOverrides(fakeHostAt(root), {
      tools: {
        read: async () => ({ code: 0, stdout: '2: eth0 inet 10.0.0.50/32', stderr: '', timedOut: false }),
      },
    })
    expect(await readVip(host)).toEqual({ text: serializeVipConfig(PART), holds: true, lacks: null })
  })

  it('reloads a running keepalived instead of restarting it when the peers change', async () => {
    const root = await fresh('vip.set')
    await executeStepOnFakeHost({ root, order: order() })
    const calls: string[] = []
    const real = fakeHostAt(root)
    const host = withHostOverrides(real, {
      units: {
        start: async (unit) => void calls.push(`start ${unit}`),
        stop: async (unit) => void calls.push(`stop ${unit}`),
      },
      tools: {
        change: async (tool, args) => {
          calls.push([tool, ...args].join(' '))
          return real.tools.change(tool, args)
        },
      },
    })
    const other = PART === null ? null : { ...PART, peers: ['10.0.0.14'] }
    expect(await executeStepOnFakeHost({ root, order: order(other, 1), host })).toMatchObject({
      type: 'DONE',
    })
    expect(calls).toEqual([`systemctl reload ${VIP_SETTINGS.unit}`])
    expect(readFileSync(`${root}${VIP_SETTINGS.config}`, 'utf8')).toContain('        10.0.0.14\n')
  })

  it('removes all files when the host no longer shares the virtual IP', async () => {
    const root = await fresh('vip.set')
    const before = captureHostState(root)
    await executeStepOnFakeHost({ root, order: order() })
    expect(await executeStepOnFakeHost({ root, order: order(null, 1) })).toMatchObject({
      type: 'DONE',
      result: { address: null },
    })
    expect(existsSync(`${root}${VIP_SETTINGS.config}`)).toBe(false)
    expect(captureHostState(root)).toMatchObject(before)
  })

  it('reports the virtual IP as unconfigured when keepalived is stopped or its config was changed', async () => {
    const root = await fresh('vip.set')
    await executeStepOnFakeHost({ root, order: order() })
    await fakeHostAt(root).units.stop(VIP_SETTINGS.unit)
    expect(await readVip(fakeHostAt(root))).toMatchObject({ text: null })
    await fakeHostAt(root).units.start(VIP_SETTINGS.unit)
    expect(await readVip(fakeHostAt(root))).toMatchObject({ text: serializeVipConfig(PART) })
    writeFileSync(`${root}${VIP_SETTINGS.config}`, '')
    expect(await readVip(fakeHostAt(root))).toMatchObject({ text: null })
  })

  it("the agent detects that it holds kube-vip's virtual IP, using the address in the manifest", async () => {
    const root = await fresh('vip.set')
    const path = `${root}${manifestPath(VIP_SETTINGS.manifest)}`
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '            - { name: address, value: "10.0.0.51" }\n')
    const host = withHostOverrides(fakeHostAt(root), {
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
    expect(await readVip(fakeHostAt(root))).toMatchObject({ text: null, holds: false })
  })

  it("the vip.set step fails if keepalived is missing or its unit wasn't written by Drover", async () => {
    const root = await fresh('vip.set')
    rmSync(`${root}/usr/sbin/keepalived`)
    expect(await readVip(fakeHostAt(root))).toMatchObject({ lacks: 'keepalived' })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'vip.tools',
      message: expect.stringContaining('keepalived') as string,
    })
    writeFileSync(`${root}${VIP_SETTINGS.unitFile}`, '[Service]\n')
    expect(await executeStepOnFakeHost({ root, order: order(PART, 1) })).toMatchObject({
      type: 'FAILED',
      code: 'vip.taken',
    })
    expect(readFileSync(`${root}${VIP_SETTINGS.unitFile}`, 'utf8')).toBe('[Service]\n')
  })
})
