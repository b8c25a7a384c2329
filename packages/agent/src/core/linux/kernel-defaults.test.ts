import { REQUIRED_SYSCTLS } from '@drover/protocol/systems'
import { expect, it } from 'vitest'
import { sysctlPath } from './sysctl.ts'

it('maps a sysctl name to its /proc/sys path', () => {
  expect(Object.keys(REQUIRED_SYSCTLS).map(sysctlPath)).toContain('/proc/sys/kernel/keys/root_maxkeys')
})
