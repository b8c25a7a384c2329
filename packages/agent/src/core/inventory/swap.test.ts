import { expect, it } from 'vitest'
import { parseSwapMb } from './kernel.ts'

const HEAD = 'Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n'

it.each([
  ['', 0],
  [HEAD, 0],
  [`${HEAD}/swap.img                               file\t\t4194300\t\t268\t\t-2\n`, 4095],
  [`${HEAD}/dev/zram0                              partition\t8388604\t\t0\t\t100\n`, 0],
])('computes the swap size, excluding zram, from %j', (text, mb) => expect(parseSwapMb(text)).toBe(mb))
