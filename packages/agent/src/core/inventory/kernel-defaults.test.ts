import { expect, it } from 'vitest'
import { PROTECTED_KERNEL_SYSCTLS, sysctlPath } from './kernel-defaults.ts'

it('maps a sysctl name to its /proc/sys path', () => {
  expect(Object.keys(PROTECTED_KERNEL_SYSCTLS).map(sysctlPath)).toContain(
    '/proc/sys/kernel/keys/root_maxkeys',
  )
})
