import { expect, it } from 'vitest'
import { KERNEL_DEFAULTS, sysctlPath } from './kernel-defaults.ts'

it('maps a sysctl name to its /proc/sys path', () => {
  expect(Object.keys(KERNEL_DEFAULTS).map(sysctlPath)).toContain('/proc/sys/kernel/keys/root_maxkeys')
})
