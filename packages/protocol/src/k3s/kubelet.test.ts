import { describe, expect, it } from 'vitest'
import {
  sysctlEntries,
  originalSysctls,
  SysctlsSchema,
  sysctlsToRestore,
  differingSysctls,
  SysctlValuesSchema,
} from './kubelet.ts'

const fresh = {
  now: { 'kernel.panic': 1, 'kernel.panic_on_oops': 0 },
  kept: {},
  before: {},
  later: {},
} as const

describe('sysctl values', () => {
  it('the sysctl schema accepts only known sysctls with integer values', () => {
    expect(SysctlValuesSchema.safeParse({ 'kernel.panic': -1 }).success).toBe(true)
    for (const invalid of [
      { 'kernel.core_pattern': 1 },
      { 'kernel.panic': '10' },
      { 'kernel.panic': 2 ** 31 },
      { 'kernel.panic': 0.5 },
    ]) {
      expect(SysctlValuesSchema.safeParse(invalid).success).toBe(false)
    }
    expect(
      SysctlsSchema.safeParse({
        ...fresh,
        later: { 'kernel.panic': { file: '/etc/sysctl.d/99-mine.conf', value: '60' } },
      }).success,
    ).toBe(true)
  })

  it('sysctlEntries lists sysctls in a fixed order, regardless of key order', () => {
    expect(sysctlEntries({ 'kernel.panic': 10, 'vm.panic_on_oom': 0 })).toEqual([
      ['vm.panic_on_oom', 0],
      ['kernel.panic', 10],
    ])
  })

  it('differingSysctls reports sysctls that are missing or have a different value', () => {
    expect(
      differingSysctls({ 'vm.panic_on_oom': 0, 'kernel.panic': 10, 'kernel.panic_on_oops': 0 }, fresh.now),
    ).toEqual(['vm.panic_on_oom', 'kernel.panic'])
  })
})

describe('original sysctl values', () => {
  it("a sysctl's original value is recorded before its first change and never overwritten", () => {
    const before = originalSysctls(fresh, { 'kernel.panic': 10 })
    expect(before).toEqual({ 'kernel.panic': 1 })
    const set = {
      now: { 'kernel.panic': 10, 'kernel.panic_on_oops': 0 },
      kept: { 'kernel.panic': 10 },
      before,
      later: {},
    }
    expect(
      originalSysctls(set, { 'kernel.panic': 20, 'kernel.panic_on_oops': 1, 'vm.panic_on_oom': 0 }),
    ).toEqual({ 'kernel.panic': 1, 'kernel.panic_on_oops': 0 })
  })

  it('a sysctl is restored to its original value only if nobody changed it after Drover set it', () => {
    const before = { 'kernel.panic': 1, 'kernel.panic_on_oops': 0 }
    const kept = { 'kernel.panic': 10, 'kernel.panic_on_oops': 1 }
    expect(
      sysctlsToRestore({ now: { 'kernel.panic': 60, 'kernel.panic_on_oops': 1 }, kept, before, later: {} }),
    ).toEqual({ 'kernel.panic_on_oops': 0 })
    expect(sysctlsToRestore(fresh)).toEqual({})
  })
})
