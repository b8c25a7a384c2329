import { encodeJsonBytes } from '@drover/protocol/node'
import { expect, it } from 'vitest'
import type { HubSession } from '../../fleet/hub/index.ts'
import { createNodesDecoder } from './node-list-assembler.ts'

it('a repeated Node list is the same object, and a changed or invalid one is parsed', () => {
  const decode = createNodesDecoder()
  const session = {} as HubSession
  const read = (reading: unknown): unknown => {
    const result = decode(session, encodeJsonBytes({ reading, part: 0, parts: 1, nodes: [] }))
    return result.ok ? result.value : null
  }
  const first = read(1)
  expect(read(1)).toBe(first)
  expect([first, read(2), read('x')]).toMatchObject([{ reading: 1 }, { reading: 2 }, null])
})
