import { expect, test } from 'vitest'
import { MIB, describeSpaceShortage } from './disk-space.ts'

test('rounds free space down and required space up in the low disk space message', () => {
  expect(describeSpaceShortage('/var', { free: 3.9 * MIB, need: 64.1 * MIB })).toBe(
    '/var has 3 MB free and needs 65 MB',
  )
  expect(describeSpaceShortage('/var', { free: MIB, need: MIB })).toBeNull()
})
