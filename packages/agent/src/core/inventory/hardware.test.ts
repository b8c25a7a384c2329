import { readFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { gpuVendors, parsePageSizeKb } from './hardware.ts'

const VGA = '0x030000'

it.each([
  [
    'a workstation with two',
    [
      [VGA, '0x8086'],
      ['0x030200', '0x10de'],
    ],
    '',
    ['nvidia', 'intel'],
  ],
  [
    'an AMD card beside its sound',
    [
      [VGA, '0x1002'],
      ['0x040300', '0x10de'],
    ],
    '',
    ['amd'],
  ],
  [
    "a server's console and a virtual machine's",
    [
      [VGA, '0x1a03'],
      [VGA, '0x1af4'],
    ],
    '',
    [],
  ],
  ['a Jetson', [], 'nvidia,p3450-0000\0nvidia,jetson-nano\0nvidia,tegra210', ['nvidia']],
])(
  'gpuVendors lists only the vendors of compute-capable GPUs (%s)',
  (...[, devices, compatible, vendors]) => {
    const pci = devices.map(([kind = '', vendor = '']) => ({ class: kind, vendor }))
    expect(gpuVendors(pci, compatible)).toEqual(vendors)
  },
)

it('parsePageSizeKb finds the same memory page size in /proc/self/auxv as `getconf PAGESIZE`', () => {
  const bytes = Number(execFileSync('getconf', ['PAGESIZE'], { encoding: 'utf8' }))
  expect(parsePageSizeKb(readFileSync('/proc/self/auxv'))).toBe(bytes / 1024)
  expect(parsePageSizeKb(new Uint8Array(20))).toBeNull()
})
