import { expect, it } from 'vitest'
import { parseSharedMappings } from './proc.ts'

const MAPS = `55d0c8a00000-55d0c8a21000 rw-p 00000000 fe:00 131 /usr/bin/app
7f10a0000000-7f10a0001000 r--s 00000000 00:2a 7 /data/read-only
7f10a0001000-7f10a0002000 rw-s 00000000 00:2a 8 /data/index
7f10a0002000-7f10a0003000 rw-s 00001000 103:12c 9 /data/a b
`

it('finds the files that a process can write through memory, by the numbers that stat gives them', () => {
  expect(parseSharedMappings(MAPS)).toEqual([
    { device: 42, inode: 8 },
    { device: 0x11_03_2c, inode: 9 },
  ])
})
