import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const order = (place = 0): TypedOrder => orderForCase('sysctl.set', place)
const valueOf = (root: string, name: string): string =>
  readFileSync(`${root}/proc/sys/${name}`, 'utf8').trim()
const setValue = (root: string, name: string, value: number): void =>
  writeFileSync(`${root}/proc/sys/${name}`, `${String(value)}\n`)
const before = (root: string): unknown =>
  JSON.parse(readFileSync(`${root}${DROVER_LAYOUT.sysctlBefore}`, 'utf8'))

describe('sysctl.set', () => {
  it('the sysctl.set step sets the sysctls that differ, persists them, and records the originals', async () => {
    const root = await fresh('sysctl.set')
    setValue(root, 'kernel/panic', 60)
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({
      type: 'DONE',
      result: { changed: ['vm.overcommit_memory', 'kernel.panic', 'kernel.panic_on_oops'] },
    })
    expect(
      ['vm/overcommit_memory', 'vm/panic_on_oom', 'kernel/panic', 'kernel/panic_on_oops'].map((name) =>
        valueOf(root, name),
      ),
    ).toEqual(['1', '0', '10', '1'])
    expect(readFileSync(`${root}${DROVER_LAYOUT.sysctlFile}`, 'utf8')).toContain('\nkernel.panic = 10\n')
    expect(before(root)).toEqual({
      'vm.overcommit_memory': 0,
      'vm.panic_on_oom': 0,
      'kernel.panic': 60,
      'kernel.panic_on_oops': 0,
    })
  })

  it('a second sysctl.set keeps the original values that it first recorded, despite a manual change', async () => {
    const root = await fresh('sysctl.set')
    setValue(root, 'kernel/panic', 60)
    await executeStepOnFakeHost({ root, order: order() })
    setValue(root, 'kernel/panic', 5)
    expect(await executeStepOnFakeHost({ root, order: order(1) })).toMatchObject({
      type: 'DONE',
      result: { changed: ['kernel.panic'] },
    })
    expect(before(root)).toMatchObject({ 'kernel.panic': 60 })
  })

  it('changes nothing when the kernel lacks one of the sysctls', async () => {
    const root = await fresh('sysctl.set')
    rmSync(`${root}/proc/sys/vm/panic_on_oom`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'sysctl.refused',
      message: 'the kernel has no vm.panic_on_oom',
    })
    expect(existsSync(`${root}${DROVER_LAYOUT.sysctlBefore}`)).toBe(false)
  })

  it("the sysctl.set step is rolled back when a value doesn't take effect", async () => {
    const root = await fresh('sysctl.set')
    const host = fakeHostAt(root)
    const refusing = withHostOverrides(host, {
      kernel: {
        setSysctl: (name, value) =>
          name === 'kernel.panic_on_oops' ? Promise.resolve() : host.kernel.setSysctl(name, value),
      },
    })
    const end = await executeStepOnFakeHost({ root, order: order(), host: refusing })
    expect(end).toMatchObject({
      type: 'FAILED',
      code: 'sysctl.refused',
      message: 'after setting them: kernel.panic_on_oops has another value',
    })
    expect(valueOf(root, 'kernel/panic')).toBe('0')
    expect(
      [DROVER_LAYOUT.sysctlFile, DROVER_LAYOUT.sysctlBefore].filter((path) => existsSync(`${root}${path}`)),
    ).toEqual([])
  })

  it("setSysctl's error names the sysctl and the value that the kernel rejects", async () => {
    const root = await fresh('sysctl.set')
    const path = `${root}/proc/sys/kernel/panic`
    rmSync(path)
    mkdirSync(path)
    await expect(fakeHostAt(root).kernel.setSysctl('kernel.panic', 10)).rejects.toMatchObject({
      code: 'sysctl.refused',
      message: 'the kernel rejects kernel.panic = 10',
    })
  })
})

describe('sysctls on k3s.uninstall', () => {
  it('uninstalling k3s restores the original sysctls, except those changed manually since', async () => {
    const root = await fresh('k3s.uninstall')
    setValue(root, 'kernel/panic', 60)
    expect(await executeStepOnFakeHost({ root, order: orderForCase('k3s.uninstall') })).toMatchObject({
      type: 'DONE',
    })
    expect(
      ['vm/overcommit_memory', 'kernel/panic', 'kernel/panic_on_oops'].map((name) => valueOf(root, name)),
    ).toEqual(['0', '60', '0'])
    expect(
      [DROVER_LAYOUT.sysctlFile, DROVER_LAYOUT.sysctlBefore].filter((path) => existsSync(`${root}${path}`)),
    ).toEqual([])
  })

  it('the k3s.uninstall step restores the original sysctls even if k3s was never installed', async () => {
    const root = await fresh('sysctl.set')
    await executeStepOnFakeHost({ root, order: order() })
    const end = await executeStepOnFakeHost({ root, order: orderForCase('k3s.uninstall') })
    expect(end).toMatchObject({
      type: 'DONE',
      result: {
        removed: expect.arrayContaining([
          'sysctl kernel.panic',
          DROVER_LAYOUT.sysctlFile,
          DROVER_LAYOUT.sysctlBefore,
        ]) as unknown,
      },
    })
    expect(valueOf(root, 'kernel/panic')).toBe('0')
  })
})
