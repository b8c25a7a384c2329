import { readFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { parsePageSizeKb } from './hardware.ts'

it('parsePageSizeKb finds the same memory page size in /proc/self/auxv as `getconf PAGESIZE`', () => {
  const bytes = Number(execFileSync('getconf', ['PAGESIZE'], { encoding: 'utf8' }))
  expect(parsePageSizeKb(readFileSync('/proc/self/auxv'))).toBe(bytes / 1024)
  expect(parsePageSizeKb(new Uint8Array(20))).toBeNull()
})
