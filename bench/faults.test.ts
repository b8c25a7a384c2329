import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { FAULTS } from '../test/lab/faults/catalogue.ts'
import { faultScript } from '../test/lab/faults/fault.ts'

test('the fault catalogue has at least 44 faults with different names', () => {
  expect(FAULTS.length).toBeGreaterThanOrEqual(44)
  expect(new Set(FAULTS.map(({ name }) => name)).size).toBe(FAULTS.length)
})

test('every script of the fault catalogue is valid shell', () => {
  const scripts = FAULTS.flatMap((fault) =>
    [fault.inject, fault.manual, fault.undo].flatMap((action) =>
      typeof action === 'string' ? [faultScript(fault, action)] : [],
    ),
  )
  // With -n, sh only parses.
  const { status, stderr } = spawnSync('sh', ['-n'], { input: scripts.join('\n'), encoding: 'utf8' })
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
})
