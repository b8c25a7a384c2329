import { NODE_LIST_LIMITS, type ObservedNode } from '@drover/protocol'
import { expect, it } from 'vitest'
import { chunkNodes } from './node-list.ts'

const node = (name: string): ObservedNode => ({
  name,
  ready: true,
  cordoned: false,
  version: 'v1.36.2+k3s1',
  ip: '10.0.0.11',
})
const many = (count: number, name: (index: number) => string): ObservedNode[] =>
  Array.from({ length: count }, (_, index) => node(name(index)))
const bytes = (chunk: readonly ObservedNode[]): number => Buffer.byteLength(JSON.stringify(chunk))

it.each([
  ['long names', many(1_200, (index) => `${String(index)}${'x'.repeat(240)}`)],
  ['short names', many(5_000, String)],
  [
    'names of characters that take more bytes',
    many(400, (index) => `${String(index)}${'\u20AC'.repeat(200)}`),
  ],
  ['names that JSON writes longer', many(400, (index) => `${String(index)}${'\u0001'.repeat(200)}`)],
])('splits nodes with %s into well-filled chunks within the size limit, losing none', (_, nodes) => {
  const chunks = chunkNodes(nodes) ?? []
  expect(chunks.flat()).toEqual(nodes)
  for (const chunk of chunks) expect(bytes(chunk)).toBeLessThanOrEqual(NODE_LIST_LIMITS.partBytes)
  expect(chunks.length).toBeLessThanOrEqual(Math.ceil(bytes(nodes) / (NODE_LIST_LIMITS.partBytes / 2)))
})

it('returns one empty chunk for an empty node list', () => {
  expect(chunkNodes([])).toEqual([[]])
})

it('chunkNodes limits the nodes per chunk, and returns null if it would need too many chunks', () => {
  const limits = { ...NODE_LIST_LIMITS, parts: 2, perPart: 3 } as unknown as typeof NODE_LIST_LIMITS
  expect(chunkNodes(many(6, String), limits)?.map((chunk) => chunk.length)).toEqual([3, 3])
  expect(chunkNodes(many(7, String), limits)).toBeNull()
})
